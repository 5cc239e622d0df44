package bowline;

/** The type of an {@link Event}, which decides what its fields mean. */
public enum EventKind {
    // In the order of bowline_event_kind.

    /** The handshake is complete and messages can flow. {@code first} is the incarnation of the peer's process. */
    PEER_UP,
    /**
     * The peer is down. {@code down} gives the reason. Your messages from {@code first} on were sent after it went
     * down.
     */
    PEER_DOWN,
    /**
     * Your messages {@code first} to {@code last} to this peer were given up or withdrawn. {@code uncertain} says
     * whether the peer may have received them.
     */
    UNDELIVERED,
    /** The peer gave up or withdrew its messages {@code first} to {@code last}. */
    GAP,
    /** A new view has taken effect. {@code first} is its id, and {@code peer} is this node. */
    VIEW_CHANGED,
    /**
     * This node starts to read the peer's topic at message {@code first}. {@code last} is the epoch of the topic log.
     */
    TOPIC_STARTED,
    /** This node has missed messages {@code first} to {@code last} of the peer's topic. */
    TOPIC_GAP,
    /**
     * The peer's topic already has as many subscribers as it allows. This node starts to read it when one of them
     * leaves.
     */
    TOPIC_REFUSED,
    /** The peer has subscribed to this node's topic, starting at message {@code first}. */
    SUBSCRIBER_JOINED,
    /** A subscriber has cancelled, stopped or gone down. It had handled all messages up to {@code last}. */
    SUBSCRIBER_LEFT,
    /**
     * A subscriber has blocked this node's topic for the hold limit, and no longer applies back-pressure. It had
     * handled all messages up to {@code last}.
     */
    HOLD_EXPIRED,
    /**
     * A crash or a replaced journal rolled back messages {@code first} to {@code last}. Their sequence numbers will be
     * reused.
     */
    TOPIC_REWOUND,
    /**
     * The publisher has stopped. Messages {@code first} to {@code last} will be delivered from its journal when it is
     * back.
     */
    TOPIC_DEFERRED,
    /** The disk has no room for message {@code first} of this node's topic. */
    JOURNAL_FULL,
    /**
     * Messages {@code first} to {@code last} of this node's topic were left out of the journal because the disk was
     * full.
     */
    JOURNAL_GAP,
    /** The journal of this node's topic has failed. Message {@code first} and all later ones will not be synced. */
    JOURNAL_FAILED,
    /**
     * This node is not permitted to read the peer's topic, or any topic of the pattern that the event names.
     * {@code first} is the first message that is not delivered, or 0 if reading had not started.
     */
    SUBSCRIPTION_DENIED,
    /**
     * The peer is not permitted to publish this topic, so this node does not read it from that peer. No peer may
     * publish an ordinary topic that has the name of a replicated one.
     */
    PUBLISHER_DENIED,
    /** The peer wants to read this node's topic, and is not permitted to. */
    SUBSCRIBER_DENIED,
    /**
     * The rules of the peer, which may be this node, do not permit this node to publish the topic, or the peer knows a
     * replicated topic of that name.
     */
    PUBLICATION_DENIED,
    /**
     * The peer has closed its topic, whose last message was {@code last}. This node has had a message or an event for
     * every number that it was owed. If the peer publishes that name again, {@link #TOPIC_STARTED} follows.
     */
    TOPIC_ENDED,
    /** This node's topic is closed, and its name and memory are free. Its last message was {@code last}. */
    TOPIC_CLOSED,
    /**
     * The message keys of one {@link Subscription#addKeys} call are delivered from message {@code first} of the peer's
     * topic on. {@code last} is the number of that call.
     */
    TOPIC_KEYS_ADDED,
    /**
     * This node now leads the replicated topic, in the epoch {@code last}. All messages before {@code first} are
     * committed.
     */
    LEADERSHIP_GAINED,
    /** This node has stopped leading the replicated topic, which it led in the epoch {@code last}. */
    LEADERSHIP_LOST,
    /**
     * This node can now submit to the replicated topic. Its next message gets the number {@code first}. If
     * {@code uncertain}, the topic may have forgotten this node's earlier messages, and {@code first} is 1.
     */
    SUBMITTER_READY,
    /**
     * This node's submissions {@code first} to {@code last} may be missing from the replicated topic, and are not
     * repeated.
     */
    SUBMISSIONS_UNCERTAIN,
    /** This node reads the replicated topic or submits to it, and has reached no leader for a second. */
    LEADER_DOWN,
    /** After {@link #LEADER_DOWN}, the replicated topic has a leader again, which is the peer. */
    LEADER_UP,
    /**
     * The initial values of the peer's topic have been delivered, and {@code first} is its next number. {@code last} is
     * the number of a {@link Subscription#addKeys} call, or 0 for the keys with which reading has started. If
     * {@code uncertain}, some values may be missing. Only after {@link Subscription#reportInitialValues}.
     */
    INITIAL_VALUES_COMPLETE,
    /** No line of the ingest for the topic has brought the exchange's numbers {@code first} to {@code last}. */
    INGEST_GAP,
    /**
     * The exchange has begun a new session, or its numbers have restarted, in the ingest for the topic.
     * {@code first} is the first of the new numbers, and {@code last} the last of the old ones.
     */
    INGEST_RESTARTED,
    /** This node's submissions {@code first} to {@code last} have expired or were withdrawn. */
    SUBMISSIONS_DROPPED,
    /**
     * The topic may lack results of this node's service for the causes {@code first} to {@code last}, and this instance
     * will not send them. That can happen after a leader has been forced.
     */
    RESULTS_MISSING,
    /**
     * Two instances of this node's service have sent different results for the cause {@code first}. The topic keeps the
     * result that came first.
     */
    RESULTS_DIFFER,
    /** The capture that the ingest for the topic has played is incomplete. The publisher's diagnostic log says why. */
    INGEST_FAILED,
    /**
     * This node will not get the end of a topic: messages {@code first} to {@code last}, or if it is uncertain, any
     * from {@code first} on. If that is 0, the topic is a subscription's pattern, and whole topics may be missing.
     */
    TOPIC_INCOMPLETE,
    /** This node's replica has stored the snapshot at the number {@code first} in the epoch {@code last}. */
    SNAPSHOT_STORED,
    /** Such a snapshot is not going to be stored. If it is uncertain, the engine is stopping while it writes it. */
    SNAPSHOT_DISCARDED,
    /** The topic's ingest begins with the exchange's number {@code first}, and reports no gap for earlier ones. */
    FEED_STARTED,
    /** The next message begins with the exchange's messages {@code first} to {@code last}, which are not new. */
    FEED_OVERLAP,
    /**
     * The exchange's numbers from {@code first} on may be missing before a restart or a stop. If that is 0, the
     * ingest's node has lately dropped {@code last} datagrams, which may have had no number.
     */
    FEED_INCOMPLETE,
    /** The lines of the topic's ingest have fallen silent. {@code first} is the exchange's next number, or 0. */
    FEED_SILENT,
    /** A kind that is newer than this jar. */
    UNKNOWN
}
