package raftkv.peers;

import raftkv.address.NodeAddress;
import raftkv.addressbook.AddressBook;
import raftkv.addressbook.KnownMembers;
import raftkv.net.NettyLoop;
import raftkv.net.RateLimitedLog;
import raftkv.ports.EventLoop;

/** What the links and calls of one node share. */
record LinkContext(
    PeerSettings settings,
    EventLoop loop,
    NettyLoop netty,
    KnownMembers<NodeAddress> members,
    AddressBook<NodeAddress> addresses,
    AdvertisedAddresses advertised,
    Handshake handshake,
    PeerRules rules,
    RateLimitedLog warnings) {}
