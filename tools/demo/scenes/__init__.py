"""Each module has a TITLE, and a function play(), which prints a result only after it has checked it."""
