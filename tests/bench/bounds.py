"""The output of the tests that bound a count."""


def judge(line, is_met):
    """Prints the line and returns `is_met`. The summary of a test run quotes a line that begins with FAILED."""
    print(line if is_met else f"FAILED: {line}")
    return is_met
