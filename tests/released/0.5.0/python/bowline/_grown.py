"""Named tuples that have got more to say since they were released."""

from __future__ import annotations

from typing import Any


class Grown:
    """Programs rely on the tuple's length, so what came later is an attribute, with its default in the class."""

    def __repr__(self) -> str:
        return super().__repr__()[:-1] + "".join(f", {name}={it!r}" for name, it in vars(self).items()) + ")"

    def _replace(self: Any, /, **fields: Any) -> Any:
        later = {name: fields.pop(name, it) for name, it in vars(self).items()}
        changed = super()._replace(**fields)  # type: ignore[misc]
        vars(changed).update(later)
        return changed
