package raftkv.server;

import org.jspecify.annotations.Nullable;
import raftkv.api.TimeMarks;
import raftkv.storage.DataDirectory;
import raftkv.tls.ClusterSecret;

/** What a starting node has once its data directory is locked, before it reads its log. */
record Startup(
    ServerConfig config,
    Server.Dependencies dependencies,
    DataDirectory directory,
    HealthFile health,
    TimeMarks timeMarks,
    Monitoring monitoring,
    @Nullable ClusterSecret secret,
    Runnable whenRepairing) {}
