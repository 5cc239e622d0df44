"""Ending a wait from another thread."""

from ctypes import c_void_p

from ._library import library


class WakeFlag:
    """The library's wake-up looks like any other work, after which poll() would sleep again. This tells them apart."""

    is_set = False

    def take(self) -> bool:
        if was_set := self.is_set:
            self.is_set = False
        return was_set


class Waker:
    """From open_waker(). Any thread or signal handler may use it, and it may outlive the engine."""

    def __init__(self, handle: c_void_p, flag: WakeFlag) -> None:
        self._handle, self._flag = handle, flag

    def wake(self) -> None:
        """Ends the sleep of poll(), poll_async() or wait(), or else the next one. A loop over the items goes on."""
        self._flag.is_set = True
        library().bowline_waker_wake(self._handle)

    def request_stop(self) -> None:
        """Makes Engine.stop_requested() true, which ends a loop over the engine, and wakes like wake()."""
        library().bowline_waker_request_stop(self._handle)
        self.wake()
