"""What a subscription has left out because it was asked to."""

from __future__ import annotations

import ctypes
from ctypes import byref, c_size_t, c_uint64, c_void_p
from typing import NamedTuple

from ._library import check, library


class SubscriptionStatus(NamedTuple):
    """The counts cover all topics of the subscription."""

    keys: int = 0  # how many message keys it has now; 0 also if it does not select by key
    filtered: int = 0  # messages that had another message key
    conflated: int = 0  # messages that a newer one with the same message key has replaced


class SubscriptionStatusStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("keys", c_uint64), ("filtered", c_uint64), ("conflated", c_uint64)]


def read_subscription_status(subscription: c_void_p) -> SubscriptionStatus:
    known = SubscriptionStatusStruct(ctypes.sizeof(SubscriptionStatusStruct))
    check(library().bowline_subscription_get_status(subscription, byref(known)))
    return SubscriptionStatus(known.keys, known.filtered, known.conflated)
