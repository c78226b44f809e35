"""A model of a card's time for the commands that gpu_record has noted. No device has confirmed it.
docs/internals/gpu.md explains its assumptions."""
import collections
import dataclasses
import math

MIB, GIB = 1 << 20, 1 << 30
LAUNCH_S = 3e-6  # in which the card does nothing else
COPY_S = 2e-6  # likewise, for the bus
CALL_S = 3e-6  # of the host, in the driver
WAKE_S = 15e-6  # until the host sees that an event has come
MEMORY_SHARE = 0.85  # of the data sheet's bandwidth
CACHE_SHARE = 0.5  # of the L2 cache holds what is streamed through it
CACHE_BYTES_PER_CYCLE = 16  # for each multiprocessor
PAGE = 256 << 10  # the cache is followed in such pieces
BLOCKS_MAX, REGISTERS, SHARED_RESERVE = 24, 65536, 1024  # of a multiprocessor; the last for each block


@dataclasses.dataclass(frozen=True)
class Card:
    """From the maker's data sheets, but for the bus, which has what copies reach on PCIe 4 and 5."""
    name: str
    architecture: str
    multiprocessors: int
    hertz: float
    threads: int
    shared_bytes: int
    cache_bytes: int
    memory_bytes: int
    memory_rate: float
    bus_rate: float
    dollars_an_hour: float  # an assumed rent


CARDS = [Card("RTX 4090", "sm_80", 128, 2.52e9, 1536, 100 << 10, 72 * MIB, 24 * GIB, 1.008e12, 24e9, 0.40),
         Card("RTX 5090", "sm_120", 170, 2.41e9, 1536, 100 << 10, 96 * MIB, 32 * GIB, 1.792e12, 48e9, 0.70),
         Card("H100 SXM", "sm_90", 132, 1.98e9, 2048, 228 << 10, 50 * MIB, 80 * GIB, 3.35e12, 48e9, 2.50)]


@dataclasses.dataclass
class Command:
    verb: str
    kernel: str
    counts: dict[str, int]
    steps: list[list[tuple[str, int, int]]]  # one after the other; each has ranges (access, address, bytes)

    @staticmethod
    def parse(line: str) -> Command:
        head, *steps = line.split(" then ")
        verb, kernel, *counts = head.split()
        return Command(verb, kernel.removeprefix("td_"), {name: int(value) for name, value in
                                                          (count.split("=") for count in counts)},
                       [[(one[0], *map(int, one[2:].split(","))) for one in step.split()] for step in steps])


class Cache:
    """Writes back, and evicts what was unused for longest. It follows transforms and leaves by their addresses; all
    other arrays only pass through it."""

    def __init__(self, capacity: float) -> None:
        self.capacity, self.held = capacity, 0
        self.pages: collections.OrderedDict[object, tuple[int, bool]] = collections.OrderedDict()

    def touch(self, key: object, size: int, writes: bool) -> int:
        """Returns the bytes that this moves to or from the card's memory."""
        had, is_dirty = self.pages.pop(key, (0, False))
        moved = 0 if writes else max(size - had, 0)
        self.pages[key] = max(size, had), is_dirty or writes
        self.held += max(size - had, 0)
        while self.held > self.capacity:
            evicted, is_dirty = self.pages.popitem(last=False)[1]
            self.held -= evicted
            moved += evicted if is_dirty else 0
        return moved

    def traffic(self, command: Command) -> int:
        streamed = command.counts.get("traffic", command.counts.get("bytes", 0))
        if self.capacity == 0:
            return streamed
        if not command.steps:
            kept = min(streamed, int(self.capacity))
            return streamed - kept + self.touch(object(), kept, False)
        moved = 0
        for step in command.steps:  # its ranges advance side by side
            touches = sorted(((max(page, at) - at) / size, access, page, min(page + PAGE, at + size) - max(page, at))
                             for access, at, size in step for page in range(at - at % PAGE, at + size, PAGE))
            moved += sum(self.touch(page, size, access == "w") for _, access, page, size in touches)
        return moved


def launch_terms(card: Card, counts: dict[str, int], memory_bytes: int) -> dict[str, float]:
    """Returns the seconds that a launch would take if only one resource counted."""
    warps = 4 * (REGISTERS // 4 // (32 * 8 * math.ceil(counts["registers"] / 8)))
    resident = min(card.threads // counts["threads"], 32 * warps // counts["threads"], BLOCKS_MAX,
                   card.shared_bytes // (counts["shared"] + SHARED_RESERVE))
    blocks = math.ceil(counts["blocks"] / card.multiprocessors)
    # Each quarter of a multiprocessor issues one instruction a cycle. Its adder and multiplier take two cycles, or
    # four for a product's upper word. One unit serves all accesses.
    busiest = max(counts["instructions"] / 4, counts["adder"] / 2, counts["multiplier"] / 2 + counts["wide"],
                  counts["shared_passes"] + max(counts["requests"], counts["sectors"] / 4))
    cache_s = 32 * counts["l2_sectors"] * counts["blocks"] / (CACHE_BYTES_PER_CYCLE * card.multiprocessors * card.hertz)
    memory_s = memory_bytes / (MEMORY_SHARE * card.memory_rate)
    return {"arithmetic": blocks * busiest / card.hertz,
            "latency": math.ceil(blocks / resident) * counts["cycles"] / card.hertz,
            "L2 cache" if cache_s > memory_s else "memory": max(cache_s, memory_s)}


@dataclasses.dataclass
class Turn:
    """Where the seconds go for which one proof holds the card."""
    by_kernel: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    by_limit: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)

    def book(self, kernel: str, limit: str, seconds: float) -> None:
        self.by_kernel[kernel] += seconds
        self.by_limit[limit] += seconds


def turn_of(card: Card, commands: list[Command], gaps: list[float], has_cache: bool) -> Turn:
    """Plays the commands on the host's clock and those of both streams. The host works for gaps[i] before each."""
    turn, cache = Turn(), Cache(CACHE_SHARE * card.cache_bytes if has_cache else 0)
    host, streams, events = 0.0, [0.0, 0.0], collections.defaultdict[int, float](float)
    for command, gap in zip(commands, gaps[:-1], strict=True):
        host += gap + CALL_S
        stream, event = command.counts.get("stream", 0), command.counts.get("event", 0)
        if command.verb == "await":
            host = events[event] + WAKE_S if events[event] > host else host
            continue
        if stream == 0:
            turn.book("waiting for the host", "host", max(host - streams[0], 0))
        streams[stream] = max(streams[stream], host)
        name, limit, seconds = "copies", "bus", 0.0
        if command.verb == "record":
            events[event] = streams[stream]
        elif command.verb == "wait":
            name, seconds = "waiting for uploads", max(events[event] - streams[stream], 0)
        elif command.verb in ("upload", "download"):
            seconds = COPY_S + command.counts["bytes"] / card.bus_rate
        elif command.verb == "launch":
            terms = launch_terms(card, command.counts, cache.traffic(command))
            name, limit = command.kernel, max(terms, key=terms.__getitem__)
            seconds = LAUNCH_S + sum(term**3 for term in terms.values()) ** (1 / 3)  # they overlap, but not wholly
        else:
            moved = cache.traffic(command) * (2 if command.verb == "copy" else 1)
            limit, seconds = "memory", LAUNCH_S + moved / (MEMORY_SHARE * card.memory_rate)
        streams[stream] += seconds
        if stream == 0:
            turn.book(name, limit, seconds)
    turn.book("waiting for the host", "host", max(host + gaps[-1] - streams[0], 0))
    return turn
