-- Wireshark dissector for the Bowline protocol, version 1. Field definitions, terms and section numbers follow
-- docs/PROTOCOL.md.
--
--   tshark -X lua_script:bowline.lua -r capture.pcapng -Y bowline
--
-- Cross-packet analysis (gaps, retransmissions, rotations, stale acks, message numbers) runs on the first pass, in
-- capture order. Results are cached by packet number, so later passes in any order show the same.

local bowline = Proto("bowline", "Bowline")

-- — fields —

local types = {
    [1] = "HELLO", [2] = "HELLO_ACK", [3] = "HELLO_DONE", [4] = "DATA", [5] = "ACK",
    [6] = "NEED_FIRST", [7] = "CLOSE", [8] = "PROBE", [9] = "HEARTBEAT", [10] = "RESET",
    [11] = "TOPIC_DATA", [12] = "TOPIC_ACK", [13] = "TOPIC_PROBE",
    [14] = "CAST_DATA", [15] = "CAST_REPAIR", [16] = "CAST_REPORT",
}
local HELLO, HELLO_ACK, HELLO_DONE, DATA, ACK, NEED_FIRST, CLOSE, PROBE, HEARTBEAT, RESET = 1, 2, 3, 4, 5, 6, 7, 8, 9, 10
local TOPIC_DATA, TOPIC_ACK, TOPIC_PROBE = 11, 12, 13
local CAST_DATA, CAST_REPAIR, CAST_REPORT = 14, 15, 16
local lines = { [0] = "A", "B" }
local receptions = { [0] = "hears", "on the channel", "deaf", "doubtful" }
local frame_kinds = { [0] = "whole", [1] = "first", [2] = "middle", [3] = "last" }
local WHOLE, FIRST_FRAGMENT, MIDDLE, LAST = 0, 1, 2, 3
local close_reasons = { [1] = "idle", [2] = "orderly stop", [3] = "excluded" }
local topic_kinds = {
    "hello", "offer", "start", "refuse", "records", "part", "ask", "open", "progress", "close", "epochs",
    [12] = "permission", [13] = "end", [14] = "end_ack", [15] = "age", [16] = "source", [17] = "cast", [18] = "uncast",
    [19] = "busy",
    [20] = "list", [21] = "list_topic", [22] = "list_figures", [23] = "list_subscriber", [24] = "list_end",
    [25] = "keys", [26] = "value_request", [27] = "keys_applied", [28] = "value", [29] = "values_end",
    [30] = "lead", [31] = "ping", [32] = "replica_status", [33] = "follow", [34] = "replica_state", [35] = "replica_start",
    [36] = "submitter_join", [37] = "submitter_leave", [38] = "resume", [39] = "submitter_start", [40] = "committed",
    [41] = "submitter_denied", [42] = "resigned", [43] = "repair_request", [44] = "repair",
    [45] = "snapshot_list", [46] = "snapshot_request", [47] = "snapshot_piece",
    [48] = "submitter_skip", [49] = "submitter_stop", [50] = "results_differ", [51] = "recalled",
    [52] = "clock_request", [53] = "position", [54] = "inquiry", [55] = "serve", [56] = "clock", [57] = "closed",
    [58] = "answered", [59] = "predecessor", [60] = "silence",
}
local T_OFFER, T_START, T_OPEN, T_CLOSE = 2, 3, 8, 10 -- a subscriber sends the kinds from T_OPEN to T_CLOSE

local F_ACK, F_FIRST, F_SACK, F_ECHO, F_DRAINED, F_BOUNDARY = 0x01, 0x02, 0x04, 0x08, 0x10, 0x20
local F_UNHANDLED, F_HANDLED = 0x40, 0x80
local F_DEAF = F_BOUNDARY -- in PROBE and HEARTBEAT

-- Which flags each type may carry (§2).
local flags_of = {
    [HELLO] = F_ECHO,
    [HELLO_ACK] = F_ECHO,
    [HELLO_DONE] = F_ACK + F_ECHO + F_DRAINED + F_UNHANDLED,
    [DATA] = F_ACK + F_ECHO + F_FIRST + F_BOUNDARY + F_UNHANDLED,
    [ACK] = F_ACK + F_ECHO + F_DRAINED + F_FIRST + F_SACK + F_UNHANDLED + F_HANDLED,
    [NEED_FIRST] = F_ACK + F_ECHO + F_DRAINED + F_UNHANDLED,
    [CLOSE] = F_ACK + F_ECHO + F_DRAINED + F_UNHANDLED + F_HANDLED,
    [PROBE] = F_ACK + F_ECHO + F_DRAINED + F_FIRST + F_DEAF + F_UNHANDLED,
    [HEARTBEAT] = F_ACK + F_ECHO + F_DRAINED + F_FIRST + F_DEAF + F_UNHANDLED + F_HANDLED,
    [RESET] = F_ECHO,
    [TOPIC_DATA] = F_ACK + F_ECHO,
    [TOPIC_ACK] = F_ACK + F_ECHO + F_SACK,
    [TOPIC_PROBE] = F_ACK + F_ECHO,
    [CAST_DATA] = 0,
    [CAST_REPAIR] = 0,
    [CAST_REPORT] = 0,
}

local HEADER_BYTES, FIRST_BYTES, SACK_FIXED_BYTES, HELLO_FIXED_BYTES = 36, 16, 4, 98
local MEMORY_FLAGS_KNOWN = 7
local TOPIC_FRAME_BYTES, TOPICS_MAX, TOPIC_NAME_MAX, RECORD_BYTES_MAX = 24, 1024, 127, 0x1000000
local RECORD_KEYED, RECORD_STAMPED, START_SNAPSHOT = 0x80000000, 0x04000000, 2
local OPEN_EPOCH, EPOCH_ENTRY_BYTES = 8, 16
local CAST_HISTORY, CAST_RANGE_BYTES, CAST_RANGES_MAX = 32768, 8, 16

-- §10. UNSEALED exists only in files: `bowline capture --key-log` has decrypted the packet.
local AUTHENTICATED, SEALED, UNSEALED, KEY_MESSAGE = 0xBA, 0xBC, 0xBD, 0xBE
local protections = { [AUTHENTICATED] = "authenticated", [SEALED] = "sealed", [UNSEALED] = "unsealed" }
local key_types = { "INIT", "RESPONSE", "RETRY", "LOST", "REFUSAL" }
local levels = { [0] = "none", "authenticated", "sealed" }
local TRAILER_BYTES, KEY_MESSAGE_BYTES = 28, 96

local f = {
    magic = ProtoField.uint8("bowline.magic", "Magic", base.HEX, nil, 0xF0),
    version = ProtoField.uint8("bowline.version", "Version", base.DEC, nil, 0x0F),
    type = ProtoField.uint8("bowline.type", "Type", base.DEC, types),
    slot = ProtoField.uint16("bowline.slot", "Slot", base.DEC),
    tag = ProtoField.uint32("bowline.tag", "Tag", base.HEX),
    conn_id = ProtoField.uint32("bowline.conn_id", "Connection", base.DEC),
    seqno = ProtoField.uint32("bowline.seqno", "Seqno", base.DEC),
    ack_conn_id = ProtoField.uint32("bowline.ack_conn_id", "Acknowledged connection", base.DEC),
    cum_ack = ProtoField.uint32("bowline.cum_ack", "Cumulative ack", base.DEC),
    timestamp = ProtoField.uint32("bowline.timestamp", "Timestamp (256 ns)", base.DEC),
    echo = ProtoField.uint32("bowline.echo", "Echo (256 ns)", base.DEC),
    window = ProtoField.uint16("bowline.window", "Window (packets)", base.DEC),
    flags = ProtoField.uint8("bowline.flags", "Flags", base.HEX),
    flag_ack = ProtoField.bool("bowline.flags.ack", "ACK", 8, nil, F_ACK),
    flag_first = ProtoField.bool("bowline.flags.first", "FIRST", 8, nil, F_FIRST),
    flag_sack = ProtoField.bool("bowline.flags.sack", "SACK", 8, nil, F_SACK),
    flag_echo = ProtoField.bool("bowline.flags.echo", "ECHO", 8, nil, F_ECHO),
    flag_drained = ProtoField.bool("bowline.flags.drained", "DRAINED", 8, nil, F_DRAINED),
    flag_boundary = ProtoField.bool("bowline.flags.boundary", "BOUNDARY", 8, nil, F_BOUNDARY),
    flag_deaf = ProtoField.bool("bowline.flags.deaf", "DEAF", 8, nil, F_DEAF),
    flag_unhandled = ProtoField.bool("bowline.flags.unhandled", "UNHANDLED", 8, nil, F_UNHANDLED),
    flag_handled = ProtoField.bool("bowline.flags.handled", "HANDLED", 8, nil, F_HANDLED),
    handled = ProtoField.uint64("bowline.handled", "Last message that the application has had", base.DEC),
    ack_delay = ProtoField.uint8("bowline.ack_delay", "Ack delay (1.024 us)", base.DEC),

    protection = ProtoField.uint8("bowline.protection", "Protection", base.HEX, protections),
    padding = ProtoField.bytes("bowline.padding", "Padding"),
    encrypted = ProtoField.bytes("bowline.encrypted", "Encrypted content"),
    peer = ProtoField.uint16("bowline.peer", "Receiver's number for the sender", base.DEC),
    counter = ProtoField.uint64("bowline.counter", "Counter", base.DEC),
    session = ProtoField.uint32("bowline.session", "Session", base.HEX),
    mac = ProtoField.bytes("bowline.mac", "Authentication tag"),
    key_type = ProtoField.uint8("bowline.key.type", "Key message", base.DEC, key_types),
    key_level = ProtoField.uint8("bowline.key.level", "Sender's security", base.DEC, levels),
    key_ticket = ProtoField.uint64("bowline.key.ticket", "Ticket", base.HEX),
    key_stamp = ProtoField.uint64("bowline.key.stamp", "Stamp", base.DEC),
    key_wants_hello = ProtoField.bool("bowline.key.wants_hello", "Wants a HELLO"),
    key_body = ProtoField.bytes("bowline.key.body", "Body"),

    first = ProtoField.none("bowline.first", "FIRST: where the connection begins"),
    first_seqno = ProtoField.uint64("bowline.first.seqno", "First seqno", base.DEC),
    first_message = ProtoField.uint64("bowline.first.message", "First message", base.DEC),

    sack = ProtoField.none("bowline.sack", "SACK: packets held out of order"),
    sack_words = ProtoField.uint16("bowline.sack.words", "Words", base.DEC),
    sack_reserved = ProtoField.uint16("bowline.sack.reserved", "Reserved", base.DEC),
    sack_word = ProtoField.uint64("bowline.sack.word", "Word", base.HEX),
    sack_range = ProtoField.string("bowline.sack.range", "Held"),
    sack_begin = ProtoField.uint32("bowline.sack.range.begin", "First held", base.DEC),
    sack_end = ProtoField.uint32("bowline.sack.range.end", "Last held", base.DEC),
    sack_held = ProtoField.uint32("bowline.sack.held", "Packets held", base.DEC),

    frame = ProtoField.none("bowline.frame", "Frame"),
    frame_kind = ProtoField.uint16("bowline.frame.kind", "Kind", base.DEC, frame_kinds, 0xC000),
    frame_length = ProtoField.uint16("bowline.frame.length", "Length", base.DEC, nil, 0x3FFF),
    frame_total = ProtoField.uint32("bowline.frame.total", "Length of the whole message", base.DEC),
    frame_data = ProtoField.bytes("bowline.frame.data", "Bytes"),
    frame_message = ProtoField.uint64("bowline.frame.message", "Message number", base.DEC),

    topic = ProtoField.none("bowline.topic", "Topic frame"),
    topic_kind = ProtoField.uint8("bowline.topic.kind", "Kind", base.DEC, topic_kinds),
    topic_flags = ProtoField.uint8("bowline.topic.flags", "Flags", base.HEX),
    topic_prompt = ProtoField.bool("bowline.topic.flags.prompt", "Progress is wanted promptly", 8, nil, 1),
    topic_snapshot = ProtoField.bool("bowline.topic.flags.snapshot", "Begins with the newest of each key", 8, nil,
        START_SNAPSHOT),
    topic_latest = ProtoField.bool("bowline.topic.flags.latest", "Wants the newest of each key when behind", 8, nil, 1),
    topic_shared = ProtoField.bool("bowline.topic.flags.shared", "Reads the log in shared memory", 8, nil, 2),
    topic_replay = ProtoField.bool("bowline.topic.flags.replay", "Wants the journal when behind", 8, nil, 4),
    topic_names_epoch = ProtoField.bool("bowline.topic.flags.epoch", "The number is of an earlier epoch", 8, nil, OPEN_EPOCH),
    topic_multicast = ProtoField.bool("bowline.topic.flags.multicast", "Can join a group", 8, nil, 16),
    topic_epoch_list = ProtoField.bool("bowline.topic.flags.epoch_list", "Wants the list of epochs", 8, nil, 32),
    topic_journaled = ProtoField.bool("bowline.topic.flags.journaled", "Has a journal", 8, nil, 1),
    topic_rewound = ProtoField.bool("bowline.topic.flags.rewound", "The log ends before the number asked for", 8, nil, 4),
    topic_id = ProtoField.uint16("bowline.topic.id", "Publisher's number for the topic", base.DEC),
    topic_length = ProtoField.uint32("bowline.topic.length", "Length", base.DEC),
    topic_name = ProtoField.string("bowline.topic.name", "Name"),
    topic_epoch = ProtoField.uint64("bowline.topic.epoch", "Epoch", base.HEX),
    topic_epochs_before = ProtoField.uint64("bowline.topic.epochs_before", "Epochs in earlier frames", base.DEC),
    topic_age = ProtoField.uint64("bowline.topic.age_ns", "Age (ns)", base.DEC),
    topic_serial = ProtoField.uint64("bowline.topic.serial", "Serial of the opening", base.DEC),
    topic_from = ProtoField.uint64("bowline.topic.from", "From", base.DEC),
    topic_since = ProtoField.int64("bowline.topic.since_ns", "From this time (ns since 1970)", base.DEC),
    topic_first = ProtoField.uint64("bowline.topic.first", "First message", base.DEC),
    topic_snapshot_end = ProtoField.uint64("bowline.topic.snapshot_end", "First message after the snapshot", base.DEC),
    topic_end = ProtoField.uint64("bowline.topic.end", "Number after the publisher's last", base.DEC),
    topic_missed = ProtoField.uint64("bowline.topic.missed", "Messages that the subscriber has missed", base.DEC),
    topic_handled = ProtoField.uint64("bowline.topic.handled", "Last message that the application has had", base.DEC),
    topic_message = ProtoField.uint64("bowline.topic.message", "Message number", base.DEC),
    topic_key = ProtoField.uint64("bowline.topic.key", "Key", base.DEC),
    topic_data = ProtoField.bytes("bowline.topic.data", "Bytes"),
    topic_lists = ProtoField.bool("bowline.topic.flags.lists", "Answers a request for its topics", 8, nil, 2),
    topic_order_flow = ProtoField.bool("bowline.topic.flags.order_flow", "Knows order flow", 8, nil, 32),
    topic_cause_epochs = ProtoField.bool("bowline.topic.flags.cause_epochs", "Knows the epochs of causes", 8, nil, 64),
    list_serial = ProtoField.uint64("bowline.topic.list.serial", "Serial of the request", base.DEC),
    list_pattern = ProtoField.string("bowline.topic.list.pattern", "Pattern"),
    list_sent = ProtoField.uint64("bowline.topic.list.sent", "Last message", base.DEC),
    list_oldest = ProtoField.uint64("bowline.topic.list.oldest", "Oldest message that is kept", base.DEC),
    list_synced = ProtoField.uint64("bowline.topic.list.synced", "Last synced message", base.DEC),
    list_bytes = ProtoField.uint64("bowline.topic.list.journal_bytes", "Size of the journal's files", base.DEC),
    list_journal = ProtoField.uint8("bowline.topic.list.journal", "Journal", base.DEC,
        { [0] = "none", "writing", "full", "failed" }),
    list_replicated = ProtoField.bool("bowline.topic.flags.listed_replica", "Is a replica of it", 8, nil, 1),
    list_leads = ProtoField.bool("bowline.topic.flags.leads", "Leads it", 8, nil, 2),
    list_subscriber = ProtoField.string("bowline.topic.list.subscriber", "Subscriber"),
    list_lag = ProtoField.uint64("bowline.topic.list.lag", "Lag", base.DEC),
    list_up = ProtoField.bool("bowline.topic.flags.up", "Is up", 8, nil, 1),
    list_holds = ProtoField.bool("bowline.topic.flags.holds", "Applies back-pressure", 8, nil, 2),
    list_blocks = ProtoField.bool("bowline.topic.flags.blocks", "Blocks the publisher", 8, nil, 4),
    list_replays = ProtoField.bool("bowline.topic.flags.replays", "Is served from the journal", 8, nil, 8),
    record = ProtoField.none("bowline.topic.record", "Record"),
    record_length = ProtoField.uint32("bowline.topic.record.length", "Length", base.DEC),
    record_time = ProtoField.int64("bowline.topic.record.time_ns", "Send time, ns since 1970", base.DEC),
    record_submission = ProtoField.uint64("bowline.topic.record.submission", "Submitter's number", base.DEC),
    record_submitter = ProtoField.string("bowline.topic.record.submitter", "Submitter"),
    part_offset = ProtoField.uint32("bowline.topic.part.offset", "Offset in the record", base.DEC),
    part_total = ProtoField.uint32("bowline.topic.part.total", "Size of the whole record", base.DEC),
    part_data = ProtoField.bytes("bowline.topic.part.data", "Bytes of the record"),

    cast_source = ProtoField.uint64("bowline.cast.source", "Publisher's process", base.HEX),
    cast_history = ProtoField.uint64("bowline.cast.history_bytes", "Size of the log", base.DEC),
    cast_first = ProtoField.uint64("bowline.cast.first", "First packet of the channel", base.DEC),
    cast_line = ProtoField.uint32("bowline.cast.line", "Line", base.DEC, lines),
    cast_limit = ProtoField.uint32("bowline.cast.limit", "May send below", base.DEC),
    cast_reception = ProtoField.uint32("bowline.cast.reception", "Reception", base.DEC, receptions),
    cast_serial = ProtoField.uint32("bowline.cast.serial", "Serial of the latest repair or probe", base.DEC),
    cast_missing = ProtoField.uint32("bowline.cast.missing.first", "First missing", base.DEC),
    cast_missing_count = ProtoField.uint32("bowline.cast.missing.count", "Packets missing", base.DEC),
    cast_copy_of = ProtoField.framenum("bowline.cast.copy_of", "First came in"),

    features = ProtoField.uint32("bowline.hello.features", "Features", base.HEX),
    feature_ack_delay = ProtoField.bool("bowline.hello.features.ack_delay", "Accepts ack delay", 32, nil, 1),
    feature_handled = ProtoField.bool("bowline.hello.features.handled", "Tells what is handled", 32, nil, 2),
    feature_topics = ProtoField.bool("bowline.hello.features.topics", "Accepts topics", 32, nil, 4),
    feature_all_drops = ProtoField.bool("bowline.hello.features.all_drops", "States every dirty drop", 32, nil, 8),
    feature_deaf = ProtoField.bool("bowline.hello.features.deaf", "Accepts DEAF", 32, nil, 16),
    feature_padding = ProtoField.bool("bowline.hello.features.padding", "Accepts padding", 32, nil, 32),
    feature_advertises = ProtoField.bool("bowline.hello.features.advertises", "Advertises an address", 32, nil, 0x40000000),
    feature_returned = ProtoField.bool("bowline.hello.features.returned", "Greets a returned process", 32, nil, 0x80000000),
    hello_reserved = ProtoField.uint32("bowline.hello.reserved", "Reserved", base.HEX),
    incarnation = ProtoField.uint64("bowline.hello.incarnation", "Incarnation", base.HEX),
    nonce = ProtoField.uint64("bowline.nonce", "Nonce", base.HEX),
    echo_nonce = ProtoField.uint64("bowline.echo_nonce", "Echoed nonce", base.HEX),
    hello_tag = ProtoField.uint32("bowline.hello.tag", "Sender's tag", base.HEX),
    hello_slot = ProtoField.uint16("bowline.hello.slot", "Sender's slot", base.DEC),
    max_packet = ProtoField.uint16("bowline.hello.max_packet", "Largest UDP payload", base.DEC),
    hello_window = ProtoField.uint32("bowline.hello.window", "Window (packets)", base.DEC),
    ack_delay_us = ProtoField.uint32("bowline.hello.ack_delay_us", "Longest ack delay (us)", base.DEC),
    stream_id = ProtoField.uint64("bowline.hello.stream_id", "Stream", base.HEX),
    memory_incarnation = ProtoField.uint64("bowline.hello.memory_incarnation", "Remembered incarnation", base.HEX),
    memory_stream_id = ProtoField.uint64("bowline.hello.memory_stream_id", "Remembered stream", base.HEX),
    memory_rcv_nxt = ProtoField.uint64("bowline.hello.memory_rcv_nxt", "Remembered rcv_nxt", base.DEC),
    message_max = ProtoField.uint32("bowline.hello.message_max", "Longest message", base.DEC),
    memory_flags = ProtoField.uint32("bowline.hello.memory_flags", "Memory flags", base.HEX),
    memory_valid = ProtoField.bool("bowline.hello.memory_flags.valid", "Memory is valid", 32, nil, 1),
    memory_dropped = ProtoField.bool("bowline.hello.memory_flags.dropped", "Memory dropped dirty", 32, nil, 2),
    stream_new = ProtoField.bool("bowline.hello.memory_flags.stream_new", "Sender's whole stream is for this incarnation", 32, nil, 4),
    from_len = ProtoField.uint8("bowline.hello.from_len", "Sender name length", base.DEC),
    to_len = ProtoField.uint8("bowline.hello.to_len", "Recipient name length", base.DEC),
    from = ProtoField.string("bowline.hello.from", "From"),
    to = ProtoField.string("bowline.hello.to", "To"),

    rcv_nxt = ProtoField.uint64("bowline.rcv_nxt", "rcv_nxt", base.DEC),
    close_reason = ProtoField.uint32("bowline.close.reason", "Reason", base.DEC, close_reasons),
    next_message = ProtoField.uint64("bowline.close.next_message", "Next message", base.DEC),

    retransmission_of = ProtoField.framenum("bowline.analysis.retransmission_of", "First sent in"),
    missing = ProtoField.uint32("bowline.analysis.missing", "Packets missing before this one", base.DEC),
    malformed_kind = ProtoField.string("bowline.malformed.kind", "Malformed"),
}
for _, field in pairs(f) do
    bowline.fields[#bowline.fields + 1] = field
end

-- — expert infos —

local e = {
    malformed = ProtoExpert.new("bowline.malformed", "Malformed: a receiver drops it", expert.group.MALFORMED,
        expert.severity.ERROR),
    cut_short = ProtoExpert.new("bowline.cut_short", "The capture does not have the whole packet", expert.group.UNDECODED,
        expert.severity.NOTE),
    bad_checksum = ProtoExpert.new("bowline.bad_checksum", "Bad UDP checksum: a receiver that demands one drops it",
        expert.group.CHECKSUM, expert.severity.ERROR),
    stale_ack = ProtoExpert.new("bowline.stale_ack", "Stale ack: ignored", expert.group.SEQUENCE,
        expert.severity.WARN),
    stale_connection = ProtoExpert.new("bowline.stale_connection", "From an earlier connection", expert.group.SEQUENCE,
        expert.severity.WARN),
    stale_association = ProtoExpert.new("bowline.stale_association", "From an earlier association", expert.group.SEQUENCE,
        expert.severity.WARN),
    ack_of_unseen = ProtoExpert.new("bowline.ack_of_unseen", "Acknowledges packets that were not captured",
        expert.group.SEQUENCE, expert.severity.WARN),
    gap = ProtoExpert.new("bowline.gap", "Gap: packets before this one are missing", expert.group.SEQUENCE,
        expert.severity.WARN),
    sack_gap = ProtoExpert.new("bowline.sack_gap", "The receiver is missing packets", expert.group.SEQUENCE,
        expert.severity.NOTE),
    retransmission = ProtoExpert.new("bowline.retransmission", "Retransmission", expert.group.SEQUENCE,
        expert.severity.NOTE),
    out_of_order = ProtoExpert.new("bowline.out_of_order", "Late: fills a gap", expert.group.SEQUENCE,
        expert.severity.NOTE),
    rotation = ProtoExpert.new("bowline.rotation", "Rotation: a new connection in the same association",
        expert.group.SEQUENCE, expert.severity.CHAT),
    association = ProtoExpert.new("bowline.association", "A new association", expert.group.SEQUENCE,
        expert.severity.CHAT),
    closed_window = ProtoExpert.new("bowline.closed_window", "The window is closed", expert.group.SEQUENCE,
        expert.severity.NOTE),
    need_first = ProtoExpert.new("bowline.need_first", "No window for this connection: asks for its first seqno",
        expert.group.SEQUENCE, expert.severity.NOTE),
    no_topics = ProtoExpert.new("bowline.no_topics", "The sender uses no topics", expert.group.SEQUENCE,
        expert.severity.CHAT),
    close = ProtoExpert.new("bowline.close", "Close", expert.group.SEQUENCE, expert.severity.CHAT),
    reset = ProtoExpert.new("bowline.reset", "Unknown tag: the association is not known here", expert.group.SEQUENCE,
        expert.severity.WARN),
}
for _, info in pairs(e) do
    bowline.experts[#bowline.experts + 1] = info
end

bowline.prefs.ports = Pref.range("UDP ports", "7726-7727", "UDP ports to decode as Bowline", 65535)

-- Wireshark verifies UDP checksums only if the preference udp.check_checksum is set.
local udp_checksum_status = Field.new("udp.checksum.status")
local CHECKSUM_BAD = 0

-- — numbers that wrap (RFC 1982) —

local function add32(a, b)
    return (a + b) % 0x100000000
end
-- Signed distance from b to a; negative if a is before b.
local function distance(a, b)
    return (a - b + 0x80000000) % 0x100000000 - 0x80000000
end

-- — what is known of the conversations: filled in the first pass —

local directions -- "source > destination" -> direction
local findings   -- packet number -> analysis results
local channels   -- "source/topic" -> channel

local function direction_of(from, from_port, to, to_port)
    local key = tostring(from) .. ":" .. from_port .. " > " .. tostring(to) .. ":" .. to_port
    local direction = directions[key]
    if not direction then
        direction = { tag = nil, old_tags = {}, connection = nil, topics = nil }
        directions[key] = direction
    end
    return direction
end

local function new_connection(id)
    -- sent: seqno -> { packet number where first seen, count of messages ending in it, or nil }. Acknowledged entries
    -- are removed.
    return { id = id, nxt = nil, una = nil, sent = {}, message_at = {} }
end

-- Numbers the messages in packet `seqno` and its successors, if its first message number is known.
local function number_messages(connection, seqno)
    local number = connection.message_at[seqno]
    while number and connection.sent[seqno] do
        number = number + connection.sent[seqno].messages
        seqno = add32(seqno, 1)
        connection.message_at[seqno] = number
    end
end

local function acknowledge(connection, cum_ack)
    -- If the capture starts mid-stream, the oldest entry to remove is unknown.
    if connection.una then
        local seqno = connection.una
        while distance(seqno, cum_ack) < 0 and distance(seqno, connection.nxt) < 0 do
            connection.sent[seqno] = nil
            connection.message_at[seqno] = nil
            seqno = add32(seqno, 1)
        end
    end
    connection.una = cum_ack
end

local function on_data(connection, packet, number, found)
    local seqno = packet.seqno
    if packet.first_seqno32 then
        connection.first = connection.first or packet.first_seqno32
        connection.una = connection.una or packet.first_seqno32
        connection.nxt = connection.nxt or packet.first_seqno32
        if not connection.message_at[packet.first_seqno32] and distance(packet.first_seqno32, connection.una) >= 0 then
            connection.message_at[packet.first_seqno32] = packet.first_message
        end
    end
    local ahead = connection.nxt and distance(seqno, connection.nxt) or 0
    local before = connection.sent[seqno]
    if before then
        found.retransmission_of = before.packet
    elseif connection.una and distance(seqno, connection.una) < 0 then
        found.acknowledged_already = true
    elseif ahead < 0 then
        found.fills_gap = true
    elseif ahead > 0 then
        found.missing = ahead
    end
    if not before and not found.acknowledged_already then
        connection.sent[seqno] = { packet = number, messages = packet.messages_ended }
    end
    found.message = connection.message_at[seqno]
    number_messages(connection, seqno)
    if ahead >= 0 then
        connection.nxt = add32(seqno, 1)
    end
end

local function on_cum_ack(connection, packet, found)
    if connection.nxt and distance(packet.cum_ack, connection.nxt) > 0 then
        found.ack_of_unseen = true
    elseif connection.una and distance(packet.cum_ack, connection.una) < 0 then
        found.stale_ack = string.format("Stale ack: before %d, which is acknowledged already", connection.una)
        return
    end
    if not connection.nxt or distance(packet.cum_ack, connection.nxt) > 0 then
        connection.nxt = packet.cum_ack
    end
    acknowledge(connection, packet.cum_ack)
end

local function on_ack(reverse, packet, found)
    local connection = reverse.connection
    if not connection then
        return
    elseif packet.ack_conn_id == connection.id then
        on_cum_ack(connection, packet, found)
    elseif distance(packet.ack_conn_id, connection.id) < 0 then
        found.stale_ack = string.format("Stale ack: of connection %d, but %d is open", packet.ack_conn_id, connection.id)
    else
        found.ack_of_unseen = true
    end
end

local function channel_of(source, topic)
    local key = tostring(source) .. "/" .. topic
    -- nxt: by line. seen: the newest packets, each at its seqno modulo CAST_HISTORY.
    channels[key] = channels[key] or { name = nil, nxt = {}, seen = {} }
    return channels[key]
end

-- Each line has its own gaps. A beat or probe names the next seqno, so it shows a lost tail.
local function analyse_cast(packet, number, found)
    local channel, seqno = channel_of(packet.source, packet.topic), packet.seqno
    found.topic_name = channel.name
    if packet.type == CAST_DATA and packet.repair_serial == 0 then
        local nxt = channel.nxt[packet.line]
        local ahead = nxt and distance(seqno, nxt) or 0
        found.missing = ahead > 0 and ahead or nil
        if ahead >= 0 then
            channel.nxt[packet.line] = packet.topic_frames and add32(seqno, 1) or seqno
        end
    end
    if packet.topic_frames then
        local first = channel.seen[seqno % CAST_HISTORY]
        if first and first.seqno == seqno then
            found.copy_of = first.packet
        else
            channel.seen[seqno % CAST_HISTORY] = { seqno = seqno, packet = number }
        end
        found.topic_names = {}
        for i, frame in ipairs(packet.topic_frames) do
            found.topic_names[i] = frame.id == packet.topic and channel.name or nil
        end
    end
end

-- The stream of topics has its own seqnos and no conn-ids: it lasts as long as the association.
local function analyse_topics(direction, reverse, packet, number, found)
    if not packet.has_ack then
        return
    end
    if not direction.topics then
        direction.topics = new_connection(0)
        direction.topics.names = {} -- by number, as this side has offered them
    end
    local stream, back = direction.topics, reverse.topics
    -- The other direction may not have shown its new tag yet.
    if back and (back.acked_by or packet.tag) == packet.tag then
        back.acked_by = packet.tag
        on_cum_ack(back, packet, found)
    else
        back = nil
    end
    if packet.type ~= TOPIC_DATA then
        stream.nxt = stream.nxt or packet.seqno
        return
    end
    on_data(stream, packet, number, found)
    found.topic_names = {}
    for i, frame in ipairs(packet.topic_frames) do
        if frame.name then
            stream.names[frame.id] = frame.name
        elseif frame.is_about_topic then
            local publisher = (frame.kind < T_OPEN or frame.kind > T_CLOSE) and stream or back
            found.topic_names[i] = publisher and publisher.names[frame.id]
            if frame.source then
                channel_of(frame.source, frame.id).name = found.topic_names[i]
            end
        end
    end
end

-- Updates the state of both directions from a well-formed packet.
local function analyse(packet, pinfo)
    local found = {}
    if packet.type <= HELLO_DONE or packet.type == RESET then
        return found -- these types carry no conn-id
    elseif packet.type >= CAST_DATA then
        analyse_cast(packet, pinfo.number, found)
        return found
    end
    local direction = direction_of(pinfo.src, pinfo.src_port, pinfo.dst, pinfo.dst_port)
    local reverse = direction_of(pinfo.dst, pinfo.dst_port, pinfo.src, pinfo.src_port)
    if packet.tag ~= direction.tag then
        if direction.old_tags[packet.tag] then
            found.stale_association = true
            return found
        end
        if direction.tag then
            direction.old_tags[direction.tag] = true
        end
        found.association = true
        direction.tag = packet.tag
        direction.connection = nil
        direction.topics = nil
    end
    if packet.type >= TOPIC_DATA then
        analyse_topics(direction, reverse, packet, pinfo.number, found)
        return found
    end
    if packet.type ~= NEED_FIRST and packet.type ~= CLOSE and packet.conn_id ~= 0 then
        local connection = direction.connection
        if not connection then
            direction.connection = new_connection(packet.conn_id)
        elseif distance(packet.conn_id, connection.id) > 0 then
            found.rotation = string.format("Rotation: connection %d follows %d", packet.conn_id, connection.id)
            direction.connection = new_connection(packet.conn_id)
        elseif packet.conn_id ~= connection.id then
            found.stale_connection = string.format("Of connection %d, but %d is open", packet.conn_id, connection.id)
        end
    end
    if not found.stale_connection and direction.connection then
        if packet.type == DATA then
            on_data(direction.connection, packet, pinfo.number, found)
        elseif packet.type == ACK or packet.type == PROBE or packet.type == HEARTBEAT then
            -- seqno is snd_nxt: earlier packets not yet in the capture may still arrive.
            direction.connection.nxt = direction.connection.nxt or packet.seqno
        end
    end
    if packet.has_ack then
        on_ack(reverse, packet, found)
    end
    return found
end

-- — dissection —

-- Marks the packet as malformed, with the error kind from §1.3 and a reason.
local function malformed(tree, range, kind, why)
    tree:add(f.malformed_kind, range, kind):set_generated()
    tree:add_proto_expert_info(e.malformed, string.format("Malformed (%s): %s", kind, why))
    return kind
end

local function flag(flags, bit)
    return math.floor(flags / bit) % 2 == 1
end

-- A channel's packets give the header's fields other meanings (§14).
local function add_cast_header(tvb, tree, packet)
    tree:add(f.cast_source, tvb(8, 12), packet.source)
    tree:add_le(f.seqno, tvb(12, 4))
    tree:add_le(f.topic_id, tvb(32, 2))
    if packet.type == CAST_DATA then
        tree:add_le(f.cast_line, tvb(20, 4))
    elseif packet.type == CAST_REPORT then
        tree:add_le(f.cast_limit, tvb(20, 4))
        tree:add_le(f.cast_reception, tvb(28, 4))
    end
    if packet.repair_serial ~= 0 then
        tree:add_le(f.cast_serial, tvb(24, 4))
    end
end

local function add_header(tvb, tree, packet)
    tree:add(f.magic, tvb(0, 1))
    if not protections[tvb(0, 1):uint()] then
        tree:add(f.version, tvb(0, 1))
    end
    tree:add(f.type, tvb(1, 1))
    tree:add_le(f.slot, tvb(2, 2))
    tree:add_le(f.tag, tvb(4, 4))
    if packet.source then
        return add_cast_header(tvb, tree, packet)
    end
    tree:add_le(f.conn_id, tvb(8, 4))
    tree:add_le(f.seqno, tvb(12, 4))
    tree:add_le(f.ack_conn_id, tvb(16, 4))
    tree:add_le(f.cum_ack, tvb(20, 4))
    tree:add_le(f.timestamp, tvb(24, 4))
    tree:add_le(f.echo, tvb(28, 4))
    tree:add_le(f.window, tvb(32, 2))
    local flags = tree:add(f.flags, tvb(34, 1))
    local names = {}
    local kind = tvb(1, 1):uint()
    local sixth = (kind == PROBE or kind == HEARTBEAT) and "deaf" or "boundary"
    for _, known in ipairs({ "ack", "first", "sack", "echo", "drained", sixth, "unhandled", "handled" }) do
        flags:add(f["flag_" .. known], tvb(34, 1))
    end
    for _, known in ipairs({ { F_ACK, "ACK" }, { F_FIRST, "FIRST" }, { F_SACK, "SACK" }, { F_ECHO, "ECHO" },
                             { F_DRAINED, "DRAINED" }, { F_BOUNDARY, sixth:upper() }, { F_UNHANDLED, "UNHANDLED" },
        { F_HANDLED, "HANDLED" } }) do
        if flag(packet.flags, known[1]) then
            names[#names + 1] = known[2]
        end
    end
    if #names > 0 then
        flags:append_text(" (" .. table.concat(names, ", ") .. ")")
    end
    tree:add(f.ack_delay, tvb(35, 1))
end

local function read_header(tvb)
    local packet = {
        type = tvb(1, 1):uint(),
        tag = tvb(4, 4):le_uint(),
        conn_id = tvb(8, 4):le_uint(),
        seqno = tvb(12, 4):le_uint(),
        ack_conn_id = tvb(16, 4):le_uint(),
        cum_ack = tvb(20, 4):le_uint(),
        window = tvb(32, 2):le_uint(),
        flags = tvb(34, 1):uint(),
        ack_delay = tvb(35, 1):uint(),
    }
    packet.has_ack = flag(packet.flags, F_ACK)
    if packet.type >= CAST_DATA and packet.type <= CAST_REPORT then
        packet.source = UInt64.new(packet.conn_id, packet.ack_conn_id)
        packet.topic, packet.line, packet.reception = packet.window, packet.cum_ack, tvb(28, 4):le_uint()
        packet.repair_serial = tvb(24, 4):le_uint()
    end
    return packet
end

-- Validates the header alone. Returns the error, or nil.
local function header_fault(tvb, packet)
    for bit = 0, 7 do
        if flag(packet.flags, 2 ^ bit) and not flag(flags_of[packet.type], 2 ^ bit) then
            return "bad_flags", types[packet.type] .. " does not carry this flag"
        end
    end
    if packet.ack_delay ~= 0 and not ((packet.type == ACK or packet.type == TOPIC_ACK) and flag(packet.flags, F_ECHO)) then
        return "reserved_set", "an ack_delay, which only an ACK with ECHO has"
    end
end

-- Adds the seqno ranges that the SACK bits cover, and counts the packets. Reads byte by byte, which keeps the bits in
-- order.
local function add_sack_ranges(tvb, at, words, tree, cum_ack)
    local begin, held = nil, 0
    local function close(last)
        local range = tree:add(f.sack_range, tvb(at, 8 * words),
            begin == last and tostring(begin) or begin .. "-" .. last):set_generated()
        range:add(f.sack_begin, tvb(at, 8 * words), begin):set_generated()
        range:add(f.sack_end, tvb(at, 8 * words), last):set_generated()
        begin = nil
    end
    local bits = 64 * words
    local last_held
    for i = 0, 8 * words - 1 do
        local byte = tvb(at + i, 1):uint()
        for bit = 0, 7 do
            local seqno = add32(cum_ack, 1 + 8 * i + bit)
            if flag(byte, 2 ^ bit) then
                begin = begin or seqno
                held = held + 1
                last_held = seqno
            elseif begin then
                close(add32(seqno, -1))
            end
        end
    end
    if begin then
        close(add32(cum_ack, bits))
    end
    return held, last_held
end

-- Dissects FIRST, SACK and HANDLED. Returns the content offset, or nil on error.
local function add_extensions(tvb, tree, packet)
    local at, size = HEADER_BYTES, tvb:len()
    if flag(packet.flags, F_FIRST) then
        if at + FIRST_BYTES > size then
            return nil, "bad_extension", "FIRST is cut off"
        end
        local first = tree:add(f.first, tvb(at, FIRST_BYTES))
        first:add_le(f.first_seqno, tvb(at, 8))
        first:add_le(f.first_message, tvb(at + 8, 8))
        packet.first_seqno32 = tvb(at, 4):le_uint()
        packet.first_message = tvb(at + 8, 8):le_uint64()
        if distance(packet.seqno, packet.first_seqno32) < 0 then
            return nil, "bad_extension", "seqno lies before the connection's first"
        end
        at = at + FIRST_BYTES
    end
    if flag(packet.flags, F_SACK) then
        if not packet.has_ack then
            return nil, "bad_flags", "SACK without ACK"
        end
        if at + SACK_FIXED_BYTES > size then
            return nil, "bad_extension", "SACK is cut off"
        end
        local words = tvb(at, 2):le_uint()
        if words < 1 or words > 128 then
            return nil, "bad_extension", "SACK of " .. words .. " words, not 1 to 128"
        end
        local bytes = SACK_FIXED_BYTES + 8 * words
        if at + bytes > size then
            return nil, "bad_extension", "SACK is cut off"
        end
        local sack = tree:add(f.sack, tvb(at, bytes))
        sack:add_le(f.sack_words, tvb(at, 2))
        sack:add_le(f.sack_reserved, tvb(at + 2, 2))
        for word = 0, words - 1 do
            sack:add_le(f.sack_word, tvb(at + SACK_FIXED_BYTES + 8 * word, 8))
        end
        if tvb(at + 2, 2):le_uint() ~= 0 then
            return nil, "reserved_set", "a reserved field of SACK is not 0"
        end
        local held, last_held = add_sack_ranges(tvb, at + SACK_FIXED_BYTES, words, sack, packet.cum_ack)
        sack:add(f.sack_held, tvb(at + SACK_FIXED_BYTES, 8 * words), held):set_generated()
        packet.sack_held = held
        packet.sack_lacks = last_held and distance(last_held, packet.cum_ack) + 1 - held or 0
        at = at + bytes
    end
    if flag(packet.flags, F_HANDLED) then
        if at + 8 > size then
            return nil, "bad_extension", "HANDLED is cut off"
        end
        tree:add_le(f.handled, tvb(at, 8))
        at = at + 8
    end
    return at
end

local function add_name(tvb, tree, field, at, length)
    local text = tvb(at, length):string()
    tree:add(field, tvb(at, length))
    return length >= 1 and length <= 63 and not text:find("[^!-~]")
end

local function add_hello(tvb, tree, at, packet)
    local size = tvb:len() - at
    if size < HELLO_FIXED_BYTES + 2 then
        return "bad_body", "the greeting is too short"
    end
    local features = tree:add_le(f.features, tvb(at, 4))
    features:add_le(f.feature_ack_delay, tvb(at, 4))
    features:add_le(f.feature_handled, tvb(at, 4))
    features:add_le(f.feature_topics, tvb(at, 4))
    features:add_le(f.feature_all_drops, tvb(at, 4))
    features:add_le(f.feature_deaf, tvb(at, 4))
    features:add_le(f.feature_padding, tvb(at, 4))
    features:add_le(f.feature_advertises, tvb(at, 4))
    features:add_le(f.feature_returned, tvb(at, 4))
    tree:add_le(f.hello_reserved, tvb(at + 4, 4))
    tree:add_le(f.incarnation, tvb(at + 8, 8))
    tree:add_le(f.nonce, tvb(at + 16, 8))
    tree:add_le(f.echo_nonce, tvb(at + 24, 8))
    tree:add_le(f.hello_tag, tvb(at + 32, 4))
    tree:add_le(f.hello_slot, tvb(at + 36, 2))
    tree:add_le(f.max_packet, tvb(at + 38, 2))
    tree:add_le(f.hello_window, tvb(at + 40, 4))
    tree:add_le(f.ack_delay_us, tvb(at + 44, 4))
    tree:add_le(f.stream_id, tvb(at + 48, 8))
    tree:add_le(f.memory_incarnation, tvb(at + 56, 8))
    tree:add_le(f.memory_stream_id, tvb(at + 64, 8))
    tree:add_le(f.memory_rcv_nxt, tvb(at + 72, 8))
    tree:add_le(f.message_max, tvb(at + 80, 4))
    tree:add_le(f.hello_reserved, tvb(at + 84, 4))
    local memory = tree:add_le(f.memory_flags, tvb(at + 88, 4))
    memory:add_le(f.memory_valid, tvb(at + 88, 4))
    memory:add_le(f.memory_dropped, tvb(at + 88, 4))
    memory:add_le(f.stream_new, tvb(at + 88, 4))
    tree:add_le(f.hello_reserved, tvb(at + 92, 4))
    tree:add(f.from_len, tvb(at + 96, 1))
    tree:add(f.to_len, tvb(at + 97, 1))
    local from_len, to_len = tvb(at + 96, 1):uint(), tvb(at + 97, 1):uint()
    for _, reserved in ipairs({ 4, 84, 92 }) do
        if tvb(at + reserved, 4):le_uint() ~= 0 then
            return "reserved_set", "a reserved field of the greeting is not 0"
        end
    end
    if packet.type == HELLO and tvb(at + 24, 8):le_uint64() ~= UInt64(0) then
        return "bad_body", "a HELLO that echoes a nonce"
    end
    if tvb(at + 88, 4):le_uint() > MEMORY_FLAGS_KNOWN then
        return "bad_body", "unknown memory flags"
    end
    if size ~= HELLO_FIXED_BYTES + from_len + to_len then
        return "bad_body", "the names do not fill the packet"
    end
    local from_at = at + HELLO_FIXED_BYTES
    if from_len == 0 or to_len == 0 then
        return "bad_name", "an empty name"
    end
    local good = add_name(tvb, tree, f.from, from_at, from_len)
    good = add_name(tvb, tree, f.to, from_at + from_len, to_len) and good
    if not good then
        return "bad_name", "a name is 1 to 63 printable characters without space"
    end
    packet.summary = string.format(" %s > %s", tvb(from_at, from_len):string(), tvb(from_at + from_len, to_len):string())
end

-- Dissects the frames of a DATA packet. Keeps their tree items for the message numbers that analyse() assigns.
local function add_frames(tvb, tree, at, packet)
    local size, start = tvb:len(), at
    if at == size then
        return "empty_data", "DATA without a frame"
    end
    packet.frames = {}
    packet.messages_ended = 0
    while at < size do
        if size - at < 2 then
            return "bad_frame", "a frame is cut off"
        end
        local word = tvb(at, 2):le_uint()
        local kind, length = math.floor(word / 0x4000), word % 0x4000
        local header = kind == FIRST_FRAGMENT and 6 or 2
        if header + length > size - at then
            return "bad_frame", "a frame is longer than the packet"
        end
        local item = tree:add(f.frame, tvb(at, header + length))
        item:append_text(string.format(": %s, %d bytes", frame_kinds[kind], length))
        item:add_le(f.frame_kind, tvb(at, 2))
        item:add_le(f.frame_length, tvb(at, 2))
        local total
        if kind == FIRST_FRAGMENT then
            item:add_le(f.frame_total, tvb(at + 2, 4))
            total = tvb(at + 2, 4):le_uint()
        end
        if length > 0 then
            item:add(f.frame_data, tvb(at + header, length))
        end
        if kind ~= WHOLE then
            if length == 0 then
                return "bad_frame", "an empty fragment"
            elseif kind ~= FIRST_FRAGMENT and at ~= start then
                return "bad_frame", "a middle or last fragment that is not the first frame"
            elseif kind ~= LAST and at + header + length ~= size then
                return "bad_frame", "a first or middle fragment that is not the last frame"
            elseif total and total <= length then
                return "bad_frame", "a first fragment that is not shorter than its message"
            end
        end
        packet.frames[#packet.frames + 1] = { item = item, range = tvb(at, 2), kind = kind }
        if kind == WHOLE or kind == LAST then
            packet.messages_ended = packet.messages_ended + 1
        end
        at = at + header + length
    end
    local first_kind = packet.frames[1].kind
    if (first_kind == WHOLE or first_kind == FIRST_FRAGMENT) ~= flag(packet.flags, F_BOUNDARY) then
        return "bad_flags", "BOUNDARY does not match the first frame"
    end
    packet.summary = string.format(" %d frame%s, %d bytes", #packet.frames, #packet.frames == 1 and "" or "s", size - start)
end

-- Message numbers lie below 2^63.
local function is_beyond_numbers(range)
    return range(7, 1):uint() >= 0x80
end

local function add_records(item, frame)
    local tvb, at, stop = frame.tvb, frame.at, frame.at + frame.length
    item:add_le(f.topic_first, frame.a)
    if is_beyond_numbers(frame.a) then
        return "a message number of 2^63 or more"
    end
    local first, count = frame.a:le_uint64(), 0
    while at < stop do
        if stop - at < 4 then
            return "a record is cut off"
        end
        local word = tvb(at, 4):le_uint()
        local is_keyed, is_stamped = word >= RECORD_KEYED, tvb(at + 3, 1):bitfield(5) == 1
        local submission = 32 * tvb(at + 3, 1):bitfield(2, 2)
        local trailer = is_stamped and 8 + submission or 0
        local length = word % RECORD_STAMPED - trailer
        if tvb(at + 3, 1):bitfield(4) == 0 or tvb(at + 3, 1):bitfield(1) == 1 or length < 0 or submission > trailer then
            return "a word that begins no record"
        end
        local header = is_keyed and 12 or 4
        local size = 4 * math.ceil((header + length + trailer) / 4)
        if size > stop - at then
            return "a record is longer than its frame"
        end
        local record = item:add(f.record, tvb(at, size))
        record:append_text(string.format(" %s: %d bytes", tostring(first + count), length))
        record:add(f.topic_message, tvb(at, 4), first + count):set_generated()
        record:add(f.record_length, tvb(at, 4), length)
        if is_keyed then
            record:add_le(f.topic_key, tvb(at + 4, 8))
        end
        if length > 0 then
            record:add(f.topic_data, tvb(at + header, length))
        end
        if is_stamped then
            record:add_le(f.record_time, tvb(at + header + length, 8))
        end
        if submission > 0 then
            record:add_le(f.record_submission, tvb(at + header + length + 8, 8))
            record:add(f.record_submitter, tvb(at + header + length + 24, submission - 16))
        end
        at, count = at + size, count + 1
    end
    frame.detail = count == 0 and "next=" .. tostring(first) or
        tostring(first) .. (count > 1 and "-" .. tostring(first + (count - 1)) or "")
end

local function add_part(item, frame)
    local offset, total = frame.b(0, 4):le_uint(), frame.b(4, 4):le_uint()
    item:add_le(f.topic_message, frame.a)
    item:add_le(f.part_offset, frame.b(0, 4))
    item:add_le(f.part_total, frame.b(4, 4))
    if frame.length > 0 then
        item:add(f.part_data, frame.tvb(frame.at, frame.length))
    end
    if is_beyond_numbers(frame.a) then
        return "a message number of 2^63 or more"
    elseif total > RECORD_BYTES_MAX then
        return "a record of more than 16 MiB"
    elseif offset + frame.length > total then
        return "a part that ends beyond its record"
    end
    frame.detail = string.format("%s at %d of %d", tostring(frame.a:le_uint64()), offset, total)
end

local function add_topic_name(item, frame)
    local name = frame.length > 0 and frame.tvb:raw(frame.at, frame.length) or ""
    if #name > TOPIC_NAME_MAX or name:find("[^!-~]") or name:find("[*>]") or ("." .. name .. "."):find("..", 1, true) then
        return "a name is 1 to 127 printable characters without space, * and >, and no part of it is empty"
    end
    item:add(f.topic_name, frame.tvb(frame.at, frame.length))
    frame.name = name
end

local function add_offer(item, frame)
    item:add_le(f.topic_epoch, frame.a)
    item:add_le(f.topic_age, frame.b)
    local fault = add_topic_name(item, frame)
    frame.detail = not fault and flag(frame.flags, 1) and "journaled" or nil
    return fault
end

local function add_start(item, frame)
    local first = frame.b:le_uint64()
    item:add_le(f.topic_serial, frame.a)
    item:add_le(f.topic_first, frame.b)
    if first == UInt64(0) or is_beyond_numbers(frame.b) then
        return "a first message that is 0, or 2^63 or more"
    elseif flag(frame.flags, START_SNAPSHOT) then
        if frame.length < 8 then
            return "a snapshot without its end"
        end
        item:add_le(f.topic_snapshot_end, frame.tvb(frame.at, 8))
    end
    frame.detail = (flag(frame.flags, 4) and "rewound to " or "at ") .. tostring(first)
end

local function add_open(item, frame)
    local from = frame.b:le_uint64()
    local word = from == UInt64(0) and "now" or from == UInt64.max() and "first" or
        from == UInt64.max() - 1 and "birth" or from == UInt64.max() - 2 and "time"
    item:add_le(f.topic_serial, frame.a)
    item:add_le(f.topic_from, frame.b):append_text(word and " (" .. word .. ")" or "")
    frame.detail = "from " .. (word or tostring(from))
    if word == "time" or flag(frame.flags, OPEN_EPOCH) then
        if frame.length < 8 then
            return "an opening without its time or epoch"
        end
        item:add_le(word == "time" and f.topic_since or f.topic_epoch, frame.tvb(frame.at, 8))
    end
end

local function add_progress(item, frame)
    item:add_le(f.topic_serial, frame.a)
    item:add_le(f.topic_handled, frame.b)
    frame.detail = "handled=" .. tostring(frame.b:le_uint64())
    if frame.length >= 8 then
        item:add_le(f.topic_missed, frame.tvb(frame.at, 8))
    end
end

local function add_epochs(item, frame)
    item:add_le(f.topic_serial, frame.a)
    item:add_le(f.topic_epochs_before, frame.b)
    if frame.length % EPOCH_ENTRY_BYTES ~= 0 then
        return "an entry of the list of epochs is cut off"
    end
    for at = frame.at, frame.at + frame.length - 1, EPOCH_ENTRY_BYTES do
        local first = frame.tvb(at + 8, 8)
        item:add_le(f.topic_epoch, frame.tvb(at, 8))
        item:add_le(f.topic_first, first)
        if first:le_uint64() == UInt64(0) or is_beyond_numbers(first) then
            return "an epoch begins at an impossible number"
        end
    end
end

local function add_source(item, frame)
    item:add_le(f.cast_source, frame.a)
    item:add_le(f.cast_history, frame.b)
    frame.source = frame.a:le_uint64()
end

local function add_cast(item, frame)
    item:add_le(f.cast_first, frame.a)
    frame.detail = "from packet " .. tostring(frame.a:le_uint64())
end

-- For each kind of frame that is about a topic. Each returns what is wrong, or nil.
local topic_bodies = {
    offer = add_offer, start = add_start, records = add_records, part = add_part,
    open = add_open, progress = add_progress, close = add_progress, epochs = add_epochs,
    source = add_source, cast = add_cast, uncast = function() end, recalled = function() end,
    refuse = function(item, frame) item:add_le(f.topic_serial, frame.a) end,
    ask = function(item, frame) item:add_le(f.topic_end, frame.a) end,
}
-- The frames of a list of topics (§12.8).
function topic_bodies.list(item, frame)
    frame.is_about_topic = false
    item:add_le(f.list_serial, frame.a)
    if frame.length == 0 or frame.length > TOPIC_NAME_MAX or frame.tvb:raw(frame.at, frame.length):find("[^!-~]") then
        return "a pattern is 1 to 127 printable characters without space"
    end
    item:add(f.list_pattern, frame.tvb(frame.at, frame.length))
end

function topic_bodies.list_topic(item, frame)
    item:add_le(f.list_serial, frame.a)
    item:add_le(f.topic_epoch, frame.b)
    return add_topic_name(item, frame)
end

function topic_bodies.list_figures(item, frame)
    item:add_le(f.list_serial, frame.a)
    item:add_le(f.list_sent, frame.b)
    if frame.length < 33 then
        return "the figures of a topic are cut off"
    end
    for i, field in ipairs({ f.topic_age, f.list_oldest, f.list_synced, f.list_bytes }) do
        item:add_le(field, frame.tvb(frame.at + 8 * (i - 1), 8))
    end
    item:add(f.list_journal, frame.tvb(frame.at + 32, 1))
    frame.detail = "sent=" .. tostring(frame.b:le_uint64())
end

function topic_bodies.list_subscriber(item, frame)
    item:add_le(f.list_serial, frame.a)
    item:add_le(f.topic_handled, frame.b)
    local name_at = flag(frame.flags, 16) and 16 or 8
    local name = frame.length > name_at and frame.tvb:raw(frame.at + name_at, frame.length - name_at) or ""
    if #name == 0 or #name > 63 or name:find("[^!-~]") then
        return "a subscriber's name is 1 to 63 printable characters without space"
    end
    item:add_le(f.list_lag, frame.tvb(frame.at, 8))
    if name_at == 16 then
        item:add_le(f.topic_missed, frame.tvb(frame.at + 8, 8))
    end
    item:add(f.list_subscriber, frame.tvb(frame.at + name_at, #name))
    frame.detail = name .. " lag=" .. tostring(frame.tvb(frame.at, 8):le_uint64())
end

function topic_bodies.list_end(item, frame)
    frame.is_about_topic = false
    item:add_le(f.list_serial, frame.a)
end

local topic_flags = {
    [1] = { f.topic_lists, f.topic_order_flow, f.topic_cause_epochs }, -- hello
    [22] = { f.list_replicated, f.list_leads }, -- list_figures
    [23] = { f.list_up, f.list_holds, f.list_blocks, f.list_replays }, -- list_subscriber
    [T_OFFER] = { f.topic_journaled },
    [T_START] = { f.topic_prompt, f.topic_snapshot, f.topic_rewound },
    [T_OPEN] = { f.topic_latest, f.topic_shared, f.topic_replay, f.topic_names_epoch, f.topic_multicast,
        f.topic_epoch_list },
}

-- Dissects the frames of a TOPIC_DATA packet (§12.2), and returns what is wrong with the first bad one, or nil. As at a
-- receiver, those after it count if its length can be trusted, and unknown kinds are passed over.
local function add_topic_frames(tvb, tree, at, packet)
    local size, fault = tvb:len(), nil
    packet.topic_frames = {}
    while at < size do
        if size - at < TOPIC_FRAME_BYTES then
            return fault or "a frame is cut off"
        end
        local frame = { tvb = tvb, at = at + TOPIC_FRAME_BYTES, kind = tvb(at, 1):uint(), flags = tvb(at + 1, 1):uint(),
            id = tvb(at + 2, 2):le_uint(), id_range = tvb(at + 2, 2), length = tvb(at + 4, 4):le_uint(),
            a = tvb(at + 8, 8), b = tvb(at + 16, 8) }
        if frame.length > size - frame.at then
            return fault or "a frame is longer than the packet"
        elseif frame.id >= TOPICS_MAX then
            return fault or "a topic's number is " .. TOPICS_MAX .. " or more"
        end
        frame.item = tree:add(f.topic, tvb(at, TOPIC_FRAME_BYTES + frame.length))
        frame.item:add(f.topic_kind, tvb(at, 1))
        local flags = frame.item:add(f.topic_flags, tvb(at + 1, 1))
        for _, field in ipairs(topic_flags[frame.kind] or {}) do
            flags:add(field, tvb(at + 1, 1))
        end
        local add_body = topic_bodies[topic_kinds[frame.kind]]
        frame.is_about_topic = add_body ~= nil
        if add_body then
            frame.item:add_le(f.topic_id, frame.id_range)
        end
        frame.item:add_le(f.topic_length, tvb(at + 4, 4))
        local why = add_body and add_body(frame.item, frame)
        fault = fault or why
        packet.topic_frames[#packet.topic_frames + 1] = frame
        at = frame.at + frame.length
    end
    return fault
end

-- Gives each frame the name of its topic, if the capture has the offer. Returns a summary of the first few.
local function name_topic_frames(frames, names)
    local shown_max, texts = 4, {}
    for i, frame in ipairs(frames) do
        local text = topic_kinds[frame.kind] or "kind " .. frame.kind
        if names[i] then
            frame.item:add(f.topic_name, frame.id_range, names[i]):set_generated()
        end
        if frame.is_about_topic then
            text = text .. " " .. (frame.name or names[i] or "#" .. frame.id) .. (frame.detail and " " .. frame.detail or "")
        end
        frame.item:append_text(": " .. text)
        texts[math.min(i, shown_max + 1)] = i <= shown_max and text or i - shown_max .. " more"
    end
    return #texts > 0 and " " .. table.concat(texts, ", ") or ""
end

local function add_report(tvb, tree, at, packet)
    local bytes, ranges = tvb:len() - at, {}
    if bytes > CAST_RANGES_MAX * CAST_RANGE_BYTES or bytes % CAST_RANGE_BYTES ~= 0 then
        return "bad_body", "a report has up to 16 ranges of 8 bytes"
    end
    for range = at, tvb:len() - 1, CAST_RANGE_BYTES do
        local first, count = tvb(range, 4), tvb(range + 4, 4)
        tree:add_le(f.cast_missing, first):add_le(f.cast_missing_count, count)
        ranges[#ranges + 1] = string.format(" %d+%d", first:le_uint(), count:le_uint())
    end
    packet.summary = string.format(" limit=%d %s", packet.cum_ack, receptions[packet.reception] or "?") ..
        (#ranges > 0 and ", lacks" .. table.concat(ranges) or "")
    packet.lacks = #ranges > 0
end

local body_bytes = {
    [HELLO_DONE] = 16, [ACK] = 0, [NEED_FIRST] = 8, [CLOSE] = 20, [PROBE] = 0, [HEARTBEAT] = 0, [RESET] = 0,
    [TOPIC_ACK] = 0, [TOPIC_PROBE] = 0,
}

local function add_content(tvb, tree, at, packet)
    if packet.type == HELLO or packet.type == HELLO_ACK then
        return add_hello(tvb, tree, at, packet)
    elseif packet.type == DATA then
        return add_frames(tvb, tree, at, packet)
    elseif packet.type == TOPIC_DATA then
        if tvb:len() - at < TOPIC_FRAME_BYTES then
            return "bad_body", "TOPIC_DATA without a frame"
        end
        -- A receiver acknowledges the packet before it reads the frames, so a bad one does not end the analysis.
        packet.topic_fault = add_topic_frames(tvb, tree, at, packet)
        return
    elseif packet.type == CAST_REPORT then
        return add_report(tvb, tree, at, packet)
    elseif packet.source then
        if tvb:len() > at then
            packet.topic_fault = add_topic_frames(tvb, tree, at, packet)
        else
            packet.summary = packet.type == CAST_DATA and " beat" or " probe"
        end
        return
    end
    if tvb:len() - at ~= body_bytes[packet.type] then
        return "bad_body", string.format("%d bytes behind the header, not %d", tvb:len() - at, body_bytes[packet.type])
    end
    if packet.type == HELLO_DONE then
        tree:add_le(f.nonce, tvb(at, 8))
        tree:add_le(f.echo_nonce, tvb(at + 8, 8))
    elseif packet.type == NEED_FIRST then
        tree:add_le(f.rcv_nxt, tvb(at, 8))
    elseif packet.type == CLOSE then
        tree:add_le(f.close_reason, tvb(at, 4))
        tree:add_le(f.rcv_nxt, tvb(at + 4, 8))
        tree:add_le(f.next_message, tvb(at + 12, 8))
        packet.close_reason = close_reasons[tvb(at, 4):le_uint()]
        if not packet.close_reason then
            return "bad_body", "a reason that is none"
        end
    end
end

-- Adds the analysis results to the packet's tree.
local function show(found, packet, tvb, tree)
    local seqno, acked = tvb(12, 4), tvb(20, 4)
    if found.retransmission_of then
        tree:add(f.retransmission_of, seqno, found.retransmission_of):set_generated()
        tree:add_proto_expert_info(e.retransmission)
    elseif found.acknowledged_already then
        tree:add_proto_expert_info(e.retransmission, "Retransmission of an acknowledged packet")
    elseif found.fills_gap then
        tree:add_proto_expert_info(e.out_of_order)
    elseif found.missing then
        tree:add(f.missing, seqno, found.missing):set_generated()
        tree:add_proto_expert_info(e.gap, string.format("Gap: %d packet%s missing before this one", found.missing,
            found.missing == 1 and " is" or "s are"))
    end
    if found.copy_of then
        tree:add(f.cast_copy_of, seqno, found.copy_of):set_generated()
    end
    if found.topic_name and not packet.topic_frames then
        tree:add(f.topic_name, tvb(32, 2), found.topic_name):set_generated()
    end
    if packet.topic_frames and (packet.type == CAST_REPAIR or packet.type == CAST_DATA and packet.repair_serial ~= 0) then
        tree:add_proto_expert_info(e.retransmission, "Repair")
    elseif packet.lacks then
        tree:add_proto_expert_info(e.sack_gap)
    end
    if found.message then
        local number = found.message
        for _, frame in ipairs(packet.frames) do
            frame.item:add(f.frame_message, frame.range, number):set_generated()
            if frame.kind == WHOLE or frame.kind == LAST then
                number = number + 1
            end
        end
    end
    if found.stale_ack then
        tree:add_tvb_expert_info(e.stale_ack, acked, found.stale_ack)
    elseif found.ack_of_unseen then
        tree:add_tvb_expert_info(e.ack_of_unseen, acked)
    end
    if found.stale_association then
        tree:add_proto_expert_info(e.stale_association)
    elseif found.association then
        tree:add_proto_expert_info(e.association)
    end
    if found.stale_connection then
        tree:add_proto_expert_info(e.stale_connection, found.stale_connection)
    elseif found.rotation then
        tree:add_proto_expert_info(e.rotation, found.rotation)
    end
    if packet.has_ack and packet.window == 0 and packet.type > HELLO_DONE then
        tree:add_proto_expert_info(e.closed_window)
    end
    if packet.sack_held and packet.sack_held > 0 then
        tree:add_proto_expert_info(e.sack_gap, string.format("The receiver lacks %d packet%s and holds %d behind the gap",
            packet.sack_lacks, packet.sack_lacks == 1 and "" or "s", packet.sack_held))
    end
    if packet.type == NEED_FIRST then
        tree:add_proto_expert_info(e.need_first)
    elseif packet.type == CLOSE then
        tree:add_proto_expert_info(e.close, "Close: " .. packet.close_reason)
    elseif packet.type == RESET then
        tree:add_proto_expert_info(e.reset)
    elseif packet.type >= TOPIC_DATA and not packet.has_ack and not packet.source then
        tree:add_proto_expert_info(e.no_topics)
    end
    if packet.topic_fault then
        malformed(tree, tvb(), "bad_topic_frame", packet.topic_fault)
    end
end

local function info_text(packet)
    local text = types[packet.type]
    if packet.source then
        text = text .. (packet.type == CAST_DATA and " line=" .. (lines[packet.line] or "?") or "") ..
            string.format(" seq=%d", packet.seqno)
    elseif packet.type >= TOPIC_DATA then
        text = text .. (packet.has_ack and
            string.format(" seq=%d ack=%d win=%d", packet.seqno, packet.cum_ack, packet.window) or " no topics")
    elseif packet.type > HELLO_DONE and packet.type ~= RESET then
        text = text .. string.format(" conn=%d seq=%d", packet.conn_id, packet.seqno)
    end
    if packet.has_ack and packet.type < TOPIC_DATA then
        text = text .. string.format(" ack=%d/%d win=%d", packet.ack_conn_id, packet.cum_ack, packet.window)
    end
    return text .. (packet.summary or "") .. (packet.sack_held and string.format(" sack=%d", packet.sack_held) or "") ..
        (packet.close_reason and " " .. packet.close_reason or "")
end

function bowline.init()
    directions = {}
    findings = {}
    channels = {}
end

-- Dissects each part of the packet in order. Returns the error, or nil.
local function dissect(tvb, tree, packet)
    local kind, why = header_fault(tvb, packet)
    if kind then
        return kind, why
    end
    local at
    at, kind, why = add_extensions(tvb, tree, packet)
    if not at then
        return kind, why
    end
    return add_content(tvb, tree, at, packet)
end

local function add_key_message(tvb, tree)
    tree:add(f.key_type, tvb(1, 1))
    tree:add(f.key_level, tvb(2, 1))
    tree:add(f.key_wants_hello, tvb(3, 1))
    tree:add_le(f.session, tvb(4, 4))
    tree:add_le(f.key_ticket, tvb(8, 8))
    tree:add_le(f.key_stamp, tvb(16, 8))
    tree:add_le(f.max_packet, tvb(24, 2))
    tree:add(f.key_body, tvb(26, 54))
    tree:add(f.mac, tvb(80, 16))
    return string.format("%s session=%08x", key_types[tvb(1, 1):uint()], tvb(4, 4):le_uint())
end

-- Returns the packet without its trailer.
local function add_envelope(tvb, tree)
    local at = tvb:len() - TRAILER_BYTES
    local item = tree:add(f.protection, tvb(0, 1))
    item:add_le(f.peer, tvb(at, 2))
    item:add_le(f.counter, tvb(at + 2, 6))
    item:add_le(f.session, tvb(at + 8, 4))
    item:add(f.mac, tvb(at + 12, 16))
    return tvb(0, at):tvb()
end

function bowline.dissector(tvb, pinfo, root)
    pinfo.cols.protocol = "Bowline"
    local tree = root:add(bowline, tvb())
    local status = { udp_checksum_status() }
    if #status > 0 and status[#status].value == CHECKSUM_BAD then
        tree:add_proto_expert_info(e.bad_checksum)
    end
    local size = tvb:len()
    local is_cut_short = size < tvb:reported_len()
    local padding = 0
    while padding < size and tvb(padding, 1):uint() == 0 do
        padding = padding + 1
    end
    if padding > 0 and padding < size then
        tree:add(f.padding, tvb(0, padding))
        tvb = tvb(padding):tvb()
    end
    if is_cut_short then
        pinfo.cols.info = "cut short by the capture"
        tree:add_proto_expert_info(e.cut_short)
        if tvb:len() >= HEADER_BYTES and types[tvb(1, 1):uint()] then
            local packet = read_header(tvb)
            add_header(tvb, tree, packet)
            pinfo.cols.info = info_text(packet) .. " (cut short by the capture)"
        end
        return size
    end

    if tvb:len() >= KEY_MESSAGE_BYTES and tvb(0, 1):uint() == KEY_MESSAGE and key_types[tvb(1, 1):uint()] then
        pinfo.cols.info = add_key_message(tvb, tree)
        if tvb:len() == KEY_MESSAGE_BYTES then
            return size
        end
        -- A HELLO follows in the same datagram.
        pinfo.cols.info:append(", ")
        pinfo.cols.info:fence()
        tvb = tvb(KEY_MESSAGE_BYTES):tvb()
    end
    local protection = tvb:len() >= HEADER_BYTES + TRAILER_BYTES and protections[tvb(0, 1):uint()]
    if protection then
        tvb = add_envelope(tvb, tree)
    end

    local kind, why, packet
    if tvb:len() < HEADER_BYTES then
        kind, why = "too_short", "shorter than a header"
    elseif math.floor(tvb(0, 1):uint() / 16) ~= 0xB then
        kind, why = "bad_magic", "does not begin with Bowline's magic"
    elseif tvb(0, 1):uint() % 16 ~= 1 and not protection then
        kind, why = "bad_version", "of version " .. tvb(0, 1):uint() % 16 .. ", not 1"
    else
        packet = read_header(tvb)
        add_header(tvb, tree, packet)
        if types[packet.type] and protection == "sealed" then
            if tvb:len() > HEADER_BYTES then
                tree:add(f.encrypted, tvb(HEADER_BYTES))
            end
            pinfo.cols.info = info_text(packet) .. " (sealed)"
            return size
        elseif types[packet.type] then
            kind, why = dissect(tvb, tree, packet)
        else
            kind, why = "bad_type", "there is no type " .. packet.type
        end
    end
    if kind then
        malformed(tree, tvb(), kind, why)
        pinfo.cols.info = string.format("Malformed (%s): %s", kind, why)
        return tvb:len()
    end
    if not pinfo.visited then
        findings[pinfo.number] = analyse(packet, pinfo)
    end
    local found = findings[pinfo.number] or {}
    if packet.topic_frames then
        packet.summary = name_topic_frames(packet.topic_frames, found.topic_names or {}) ..
            (packet.topic_fault and " (malformed)" or "")
    end
    local text = info_text(packet) .. (protection and " (" .. protection .. ")" or "")
    pinfo.cols.info = text
    tree:append_text(", " .. text)
    show(found, packet, tvb, tree)
    return size
end

local udp_ports = DissectorTable.get("udp.port")
local registered = "7726-7727"
udp_ports:add(registered, bowline)

function bowline.prefs_changed()
    if bowline.prefs.ports ~= registered then
        if registered ~= "" then
            udp_ports:remove(registered, bowline)
        end
        registered = bowline.prefs.ports
        if registered ~= "" then
            udp_ports:add(registered, bowline)
        end
    end
end
