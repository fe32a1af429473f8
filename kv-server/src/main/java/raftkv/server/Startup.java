package raftkv.server;

import raftkv.storage.DataDirectory;

/** What a starting node has once its data directory is locked, before it reads its log. */
record Startup(
    ServerConfig config,
    Server.Dependencies dependencies,
    DataDirectory directory,
    HealthFile health,
    Monitoring monitoring) {}
