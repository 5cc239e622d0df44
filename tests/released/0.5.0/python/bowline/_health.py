"""The reasons why a node may be unable to reach its peers."""

import ctypes
from ctypes import c_char_p, c_size_t, c_uint32, c_void_p
from typing import NamedTuple

from ._gather import gather
from ._library import library


class Health(NamedTuple):
    """The result of Engine.health()."""

    device_error: str  # what is wrong with the device or its link; empty: nothing is known
    unseen_peers: list[str]  # the names of the peers that have never been up, sorted
    has_seen_peer: bool  # whether any peer has been up since the start
    is_etcd_connected: bool
    etcd_endpoint: str  # the one that is in use or was tried last; empty without etcd
    etcd_error: str  # why etcd is not connected, if that is known


class HealthStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("device_error", c_char_p), ("unseen_peers", ctypes.POINTER(c_char_p)),
                ("unseen_peer_count", c_size_t), ("has_seen_peer", c_uint32), ("is_etcd_connected", c_uint32),
                ("etcd_endpoint", c_char_p), ("etcd_error", c_char_p)]


def _health_of(found: HealthStruct) -> Health:
    unseen = [found.unseen_peers[i].decode() for i in range(found.unseen_peer_count)]
    return Health(found.device_error.decode(errors="replace"), unseen, bool(found.has_seen_peer),
                  bool(found.is_etcd_connected), found.etcd_endpoint.decode(errors="replace"),
                  found.etcd_error.decode(errors="replace"))


def read_health(engine: c_void_p) -> Health:
    return gather(library().bowline_engine_health, engine, HealthStruct, _health_of)[0]
