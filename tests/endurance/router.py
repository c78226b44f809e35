"""A wide-area network between network namespaces: an IP router in user space, as not every kernel has netem.

Host i has the TUN device `wan` with the address 10.78.0.(i + 1), and lies in region i modulo their number, as in the
simulator. A packet takes half the round trip of the table, after waiting for its sender's link."""
import csv
import fcntl
import heapq
import itertools
import multiprocessing
import os
import select
import struct
import subprocess
import time

TUNSETIFF, IFF_TUN_NO_PI = 0x400454ca, 0x1001
PREFIX = bytes([10, 78, 0])
WITHIN_REGION_S = 0.0005


def address(host):
    return ".".join(map(str, [*PREFIX, host + 1]))


def read_links(path, hosts):
    """[from][to] = (one-way seconds, bits a second)."""
    with open(path) as file:
        rows = list(csv.DictReader(line for line in file if not line.startswith("#")))
    regions = list(dict.fromkeys(name for row in rows for name in (row["from"], row["to"])))
    table = {(row["from"], row["to"]): (float(row["rtt_ms"]) / 2000, float(row["bandwidth_bps"])) for row in rows}
    table |= {(name, name): (WITHIN_REGION_S, max(bps for _, bps in table.values())) for name in regions}
    return [[table[regions[a % len(regions)], regions[b % len(regions)]] for b in range(hosts)] for a in range(hosts)]


class Router:
    def __init__(self, namespaces, links):
        self.links, self.devices = links, []
        self.side = multiprocessing.RawArray("b", len(namespaces))  # packets pass between hosts of one side
        for host, namespace in enumerate(namespaces):
            self.devices.append(os.open("/dev/net/tun", os.O_RDWR))
            fcntl.ioctl(self.devices[-1], TUNSETIFF, struct.pack("16sH22x", b"wan", IFF_TUN_NO_PI))
            subprocess.run(f"ip link set wan netns {namespace} && ip -n {namespace} addr add {address(host)}/24 dev wan"
                           f" && ip -n {namespace} link set wan up", shell=True, check=True)
        multiprocessing.get_context("fork").Process(target=self.route, daemon=True).start()

    def partition(self, group):
        """Cuts these hosts off from the others; none heals the network."""
        self.side[:] = [host in group for host in range(len(self.side))]

    def route(self):
        flying, order, link_free = [], itertools.count(), [0.0] * len(self.devices)
        while True:
            wait = max(0.0, flying[0][0] - time.monotonic()) if flying else None
            for device in select.select(self.devices, [], [], wait)[0]:
                source, packet = self.devices.index(device), os.read(device, 65536)
                target = packet[19] - 1
                if packet[0] >> 4 != 4 or packet[16:19] != PREFIX or not 0 <= target < len(self.devices):
                    continue
                delay, bps = self.links[source][target]
                link_free[source] = max(link_free[source], time.monotonic()) + 8 * len(packet) / bps
                if self.side[source] == self.side[target]:
                    heapq.heappush(flying, (link_free[source] + delay, next(order), target, packet))
            while flying and flying[0][0] <= time.monotonic():
                _, _, target, packet = heapq.heappop(flying)
                os.write(self.devices[target], packet)
