"""A few declarations of bowline.h for ctypes, for tests that call the library without the Python package."""

import ctypes
import os


class Message(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("peer", ctypes.c_void_p), ("number", ctypes.c_uint64),
                ("data", ctypes.c_void_p), ("length", ctypes.c_size_t), ("internal", ctypes.c_void_p)]


class Event(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("peer", ctypes.c_void_p), ("first", ctypes.c_uint64),
                ("last", ctypes.c_uint64), ("kind", ctypes.c_uint32), ("certainty", ctypes.c_uint32),
                ("down", ctypes.c_uint32), ("reserved", ctypes.c_uint32)]


ON_MESSAGE = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.POINTER(Message))
ON_EVENT = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.POINTER(Event))


class Handler(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("context", ctypes.c_void_p), ("on_message", ON_MESSAGE),
                ("on_event", ON_EVENT)]


class PeerStatus(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t)] + [(name, ctypes.c_uint64) for name in (
        "up", "sent", "acknowledged", "delivered", "queued_packets", "in_flight_packets", "packets_sent", "retransmits",
        "acks_received")] + [("srtt_ns", ctypes.c_int64)]


def load():
    """Loads the library and declares the functions used here."""
    lib = ctypes.CDLL(os.environ["BOWLINE_LIBRARY"])
    pointer, text, size, out = ctypes.c_void_p, ctypes.c_char_p, ctypes.c_size_t, ctypes.POINTER
    for name, arguments in {
        "config_create": [out(pointer)],
        "config_set": [pointer, text, text],
        "engine_start": [pointer, out(pointer)],
        "engine_poll": [pointer, out(Handler), size, out(size)],
        "engine_stop": [pointer, out(Handler), ctypes.c_int64],
        "engine_destroy": [pointer],
        "peer_send": [pointer, text, size, out(ctypes.c_uint64)],
        "peer_get_status": [pointer, out(PeerStatus)],
    }.items():
        function = getattr(lib, "bowline_" + name)
        function.argtypes = arguments
        function.restype = ctypes.c_int
    lib.bowline_config_destroy.argtypes = [pointer]
    lib.bowline_config_destroy.restype = None
    lib.bowline_engine_peer_at.argtypes = [pointer, size]
    lib.bowline_engine_peer_at.restype = pointer
    lib.bowline_last_error.restype = text
    lib.bowline_event_kind_text.argtypes = [ctypes.c_uint32]
    lib.bowline_event_kind_text.restype = text
    return lib
