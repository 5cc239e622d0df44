"""Who the other nodes are."""

from __future__ import annotations

import ctypes
from ctypes import byref, c_char_p, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from datetime import datetime, timezone
from typing import NamedTuple

from ._gather import gather
from ._library import check, library, new_handle


class ViewMember(NamedTuple):
    name: str
    address: str
    incarnation: int  # of its process; 0: never seen
    up: bool


class View(NamedTuple):
    """`id` grows with each view. `name` is this node's, and `members` are the others."""

    id: int
    name: str
    members: list[ViewMember]


class Member(NamedTuple):
    """A node that this one knows of, whether it is in the view or not."""

    name: str
    address: str
    source: str  # where it was found, such as "config" or "etcd"
    refusal: str  # why it cannot be a peer; empty if it is one
    incarnation: int
    since: datetime  # when it appeared, came up or went down
    listed: bool  # its source names it at present
    answers: bool


class _ViewMember(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("address", c_char_p), ("incarnation", c_uint64),
                ("up", c_uint64)]


class _MemberStatus(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("address", c_char_p), ("source", c_char_p),
                ("refusal", c_char_p), ("incarnation", c_uint64), ("since_ns", c_int64), ("listed", c_uint32),
                ("answers", c_uint32)]


def _text(encoded: bytes) -> str:
    return encoded.decode(errors="replace")


def read_view(engine: c_void_p) -> View:
    lib, view, members = library(), new_handle("view_free"), []
    check(lib.bowline_engine_view(engine, byref(view)))
    for index in range(lib.bowline_view_member_count(view)):
        member = _ViewMember(ctypes.sizeof(_ViewMember))
        check(lib.bowline_view_member_at(view, index, byref(member)))
        members.append(ViewMember(_text(member.name), _text(member.address), member.incarnation, bool(member.up)))
    return View(lib.bowline_view_id(view), _text(lib.bowline_view_self(view)), members)


def _member_of(known: _MemberStatus) -> Member:
    return Member(
        _text(known.name), _text(known.address), _text(known.source), _text(known.refusal), known.incarnation,
        datetime.fromtimestamp(known.since_ns / 1e9, timezone.utc), bool(known.listed), bool(known.answers))


def read_members(engine: c_void_p) -> list[Member]:
    return gather(library().bowline_engine_members, engine, _MemberStatus, _member_of)
