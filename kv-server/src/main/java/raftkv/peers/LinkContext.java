package raftkv.peers;

import raftkv.net.NettyLoop;
import raftkv.net.RateLimitedLog;
import raftkv.ports.EventLoop;

/** What the links and calls of one node share. */
record LinkContext(
    PeerSettings settings,
    EventLoop loop,
    NettyLoop netty,
    KnownMembers members,
    AddressBook addresses,
    Handshake handshake,
    PeerRules rules,
    RateLimitedLog warnings) {}
