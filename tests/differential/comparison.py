"""Where two answers differ.

Results must be equal. Two errors are equal if code and data are, and Tandem's message has geth's leading phrase, on
which clients match. Of a malformed request only the code counts."""
import collections
import json
import re
from typing import Any, NamedTuple

ABSENT = "(absent)"
WRAPPERS = re.compile(r"^(err|tracing failed|failed with \d+ gas|failed to apply transaction: \w+ err): ")
CODE_SUFFICES = (4, -32600, -32601, -32602)


class Difference(NamedTuple):
    name: str  # of the question
    method: str
    params: list
    place: str  # names of members, joined by dots; empty where only one node gives a result
    ours: Any
    theirs: Any

    def __str__(self):
        params, ours, theirs = (json.dumps(value)[:300] for value in (self.params, self.ours, self.theirs))
        return f"{self.method} / {self.name} / {self.place}: {params}\n  Tandem {ours}\n  geth   {theirs}"


def same_error(ours, theirs) -> bool:
    if (ours["code"], ours.get("data")) != (theirs["code"], theirs.get("data")):
        return False
    if ours["code"] == 3:
        return ours["message"] == theirs["message"]
    phrase = re.split(r": | \(", WRAPPERS.sub("", theirs["message"]))[0]
    return ours["code"] in CODE_SUFFICES or phrase in ours["message"]


def differences(ours, theirs, path=()):
    """Yields each place with its two values."""
    if ours == theirs:
        return
    objects = isinstance(ours, dict) and isinstance(theirs, dict)
    if objects and path[-1:] == ("error",):
        if not same_error(ours, theirs):
            yield ".".join(path), ours, theirs
    elif objects and (path or ours.keys() == theirs.keys()):
        for key in ours | theirs:
            yield from differences(ours.get(key, ABSENT), theirs.get(key, ABSENT), (*path, key))
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for pair in zip(ours, theirs):
            yield from differences(*pair, path)
    else:
        yield ".".join(path), ours, theirs


class Comparison:
    """Sorts differences into those that one of `rules` allows, and the others. `times` are those of Chains."""

    def __init__(self, rules, times):
        self.rules, self.times = rules, times
        self.count, self.uses, self.unlisted = 0, collections.Counter(), []

    def _sort(self, question, replies):
        name, method, *params = question
        for place, ours, theirs in differences(*replies):
            if not (isinstance(ours, str) and any(ours.replace(*pair) == theirs for pair in self.times)):
                found = Difference(name, method, params, place, ours, theirs)
                yield found, next((rule for rule in self.rules if rule.allows(found)), None)

    def agree(self, question, replies) -> bool:
        return all(rule for _, rule in self._sort(question, replies))

    def add(self, question, replies):
        """A question is (name, method, *params)."""
        self.count += 1
        for found, rule in self._sort(question, replies):
            if rule:
                self.uses[rule] += 1
            else:
                self.unlisted.append(found)
