"""Checks of topic names and patterns, which need no engine."""

from ._library import c_string, check, library


def check_topic_name(name: str) -> None:
    """Raises ConfigurationError, which says why, unless Engine.publish() would accept the name."""
    check(library().bowline_check_topic_name(c_string(name)))


def check_topic_pattern(pattern: str) -> None:
    """Raises ConfigurationError, which says why, unless Engine.subscribe() would accept the pattern."""
    check(library().bowline_check_topic_pattern(c_string(pattern)))


def topic_matches(pattern: str, name: str) -> bool:
    """Whether a subscription to the pattern includes the topic. Raises ConfigurationError if either is invalid."""
    check_topic_pattern(pattern)
    check_topic_name(name)
    return bool(library().bowline_topic_matches(c_string(pattern), c_string(name)))


def patterns_overlap(one: str, other: str) -> bool:
    """Whether some topic matches both of these valid patterns."""
    first, second = one.split("."), other.split(".")
    for parts in zip(first, second):
        if ">" in parts:
            return True
        if "*" not in parts and parts[0] != parts[1]:
            return False
    return len(first) == len(second)
