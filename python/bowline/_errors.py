"""The statuses of bowline.h as exceptions."""

CLOSED_ADVICE = ": make this call before its end, or use a new one"


class Error(Exception):
    """A call has failed and changed nothing. The text says why, and what to do."""


class BackPressured(Error):
    """The queue is full: poll, then send again."""


class Held(BackPressured):
    """With on_undelivered="hold", a report comes first. It ends a wait for room."""


class Excluded(Error):
    """The peer is not in the view: wait for PEER_UP."""


class Closed(Error):
    """The engine is stopping or has stopped, or the topic or sender is closed."""


class TooLarge(Error):
    """The message exceeds a limit of its size, which the text names."""


class TooManyKeys(Error):
    """The topic has `keys_max` keys, and this is a new one."""


class JournalFailed(Error):
    """The topic's journal has failed, and syncs nothing more."""


class ConfigurationError(Error):
    """A file, key, value or name is wrong."""


class RequestFailed(Error):
    """A request has ended without a reply. Unless it is `uncertain`, the peer never gets it: asking again is safe."""

    def __init__(self, text: str, uncertain: bool = True) -> None:
        super().__init__(text)
        self.uncertain = uncertain


class RequestTimedOut(RequestFailed, TimeoutError):
    """No reply has come in time."""


BY_STATUS: dict[int, type[Error]] = {1: BackPressured, 2: Excluded, 3: Closed, 4: TooLarge, 6: ConfigurationError,
                                     16: TooManyKeys, 17: JournalFailed}
