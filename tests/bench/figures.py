"""What the benchmarks of a local network share."""
import contextlib
import time
from collections.abc import Callable
from pathlib import Path

from tests.lib.counted import say
from tests.lib.network import Network
from tests.lib.paths import scratch
from tools.lib.ports import free_base


class NoFigure(Exception):
    """A part cannot measure; the text says why."""


@contextlib.contextmanager
def started(args, *options, nodes=4, l1="off"):
    """A new network, with its files in args.folder."""
    with scratch(dir=args.folder) as folder, Network(args.tandem, folder, base=free_base(1 + nodes // 10)) as net:
        try:
            net.up("--l1", l1, "-n", nodes, *options)
        except AssertionError as failure:
            raise NoFigure(f"the network did not start: {failure}") from None
        time.sleep(2)
        yield net


def kept(path: Path, make: Callable[[Path], object]) -> Path:
    """A folder that stays for later runs. If it is missing, `make` creates it elsewhere, so it is never half made."""
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        with scratch(dir=path.parent) as folder:
            make(folder / path.name)
            (folder / path.name).rename(path)
        say(f"made {path}")
    return path


def percentile(values, percent):
    return sorted(values)[min(len(values) - 1, len(values) * percent // 100)]


def row(name, value, target="", good=True):
    print(f"{name:<68}{value:>16}  {target:<14}{'' if not target else 'ok' if good else 'MISS'}", flush=True)


def at_most(name: str, value: float, bound: float, decimals: int = 2) -> None:
    row(name, f"{value:.{decimals}f}", f"<= {bound}", value <= bound)


def at_least(name: str, value: float, bound: float) -> None:
    row(name, f"{value:.2f}", f">= {bound}", value >= bound)
