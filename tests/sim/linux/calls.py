"""What Linux does. test_linux.py runs this inside the simulator and outside."""
import contextlib
import ctypes
import errno
import os
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest

LIBC = ctypes.CDLL(None, use_errno=True)
PIDFD_SEND_SIGNAL, PIDFD_OPEN = 424, 434  # which some builds of Python lack
CONTENT = bytes(range(251)) * 4000


def has_ipv6():
    """The simulator's TCP always has it."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_INET6) as probe:
        probe.bind(("::1", 0))
        return True
    return False


def writable(own, timeout=None):
    return bool(select.select([], [own], [], timeout)[1])


def read_all(fd):
    return b"".join(iter(lambda: os.read(fd, 1 << 16), b""))


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))

    def socket(self, family=socket.AF_INET, kind=socket.SOCK_STREAM):
        return self.enterContext(socket.socket(family, kind))

    def server(self, host="127.0.0.1", port=0, **options):
        return self.enterContext(socket.create_server((host, port), **options))

    def pair(self, server=None, host="127.0.0.1"):
        server = server or self.server()
        client = self.enterContext(socket.create_connection((host, server.getsockname()[1])))
        return client, self.enterContext(server.accept()[0])

    def file(self, name, content=b""):
        with open(name, "wb") as file:
            file.write(content)
        return self.enterContext(open(name, "r+b", 0)).fileno()

    def thread(self, work):
        thread = threading.Thread(target=work)
        thread.start()
        self.addCleanup(thread.join)

    def fails(self, number, call, *arguments):
        with self.assertRaises(OSError) as caught:
            call(*arguments)
        self.assertEqual(errno.errorcode[caught.exception.errno], errno.errorcode[number])


class Tcp(Case):
    def begin(self, address):
        client = self.socket()
        client.setblocking(False)
        self.assertEqual(client.connect_ex(address), errno.EINPROGRESS)
        return client

    def test_a_client_waits_while_the_queue_is_full(self):
        server = self.server(backlog=1)
        address = server.getsockname()
        for _ in range(2):
            writable(self.begin(address))
        late, impatient = self.begin(address), self.begin(address)
        self.assertFalse(writable(late, 0.1))
        self.assertEqual(late.connect_ex(address), errno.EALREADY)
        impatient.close()
        accepted = [self.enterContext(server.accept()[0]) for _ in range(3)][-1]
        writable(late)
        self.assertEqual(late.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), 0)
        late.send(b"?")
        self.assertEqual(accepted.recv(9), b"?")
        server.setblocking(False)
        self.fails(errno.EAGAIN, server.accept)

    def test_a_refusal_comes_as_the_sockets_error(self):
        bound = self.socket()
        bound.bind(("127.0.0.1", 0))
        client = self.begin(bound.getsockname())
        writable(client)
        self.assertEqual([client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) for _ in "12"], [errno.ECONNREFUSED, 0])

    def test_a_bound_socket_holds_its_port(self):
        bound = self.socket()
        bound.bind(("127.0.0.1", 0))
        self.fails(errno.EADDRINUSE, self.socket().bind, address := bound.getsockname())
        bound.close()
        self.socket().bind(address)

    def test_listeners_share_a_port_if_they_ask_to(self):
        first = self.server(reuse_port=True)
        servers, reached = [first, self.server(port=first.getsockname()[1], reuse_port=True)], set()
        self.fails(errno.EADDRINUSE, self.server, *first.getsockname())
        while len(reached) < 2:
            self.socket().connect(first.getsockname())
            reached.update(select.select(servers, [], [])[0])

    def test_each_end_knows_both_addresses(self):
        self.assertEqual(self.socket().getsockname(), ("0.0.0.0", 0))
        client, accepted = self.pair(host="127.0.0.5", server=self.server("127.0.0.5"))
        self.assertEqual((client.getpeername()[0], client.getsockname()[0]), ("127.0.0.5", "127.0.0.1"))
        self.assertEqual((accepted.getsockname(), accepted.getpeername()), (client.getpeername(), client.getsockname()))
        client.send(b"?")
        self.assertEqual(accepted.recvfrom(1), (b"?", None))

    @unittest.skipUnless(has_ipv6(), "no IPv6 here")
    def test_ipv6_has_a_loopback_of_its_own(self):
        server = self.server("::1", family=socket.AF_INET6)
        self.assertEqual(self.pair(server, "::1")[1].getpeername()[0], "::1")
        self.fails(errno.ECONNREFUSED, self.socket().connect, ("127.0.0.1", server.getsockname()[1]))

    @unittest.skipUnless(has_ipv6() and [name for _, name in socket.if_nameindex()] == ["lo"], "not on loopback alone")
    def test_a_wildcard_takes_both_families(self):
        server = self.server("::", family=socket.AF_INET6, dualstack_ipv6=True)
        self.assertEqual(server.getsockname()[0], "::")
        for host, seen in ("127.0.0.5", "::ffff:127.0.0.5"), ("::1", "::1"):
            client, accepted = self.pair(server, host)
            self.assertEqual((client.getpeername()[0], accepted.getsockname()[0]), (host, seen))

    def test_options_are_kept_and_inherited(self):
        server = self.server()
        server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        accepted = self.pair(server)[1]
        accepted.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 45)
        copy = self.enterContext(socket.socket(fileno=os.dup(accepted.fileno())))
        self.assertEqual((copy.family, copy.proto), (socket.AF_INET, socket.IPPROTO_TCP))
        options = socket.TCP_NODELAY, socket.TCP_KEEPIDLE
        self.assertEqual([copy.getsockopt(socket.IPPROTO_TCP, option) for option in options], [1, 45])

    def test_only_the_second_write_to_a_closed_peer_fails(self):
        client, accepted = self.pair()
        accepted.close()
        self.assertEqual((client.recv(1), client.send(b"lost")), (b"", 4))
        (poll := select.poll()).register(client, select.POLLHUP)
        poll.poll()
        self.fails(errno.EPIPE, client.send, b"?")

    def test_a_long_write_to_a_closed_peer_fails(self):
        client, accepted = self.pair()
        accepted.close()
        self.assertRaises(ConnectionError, client.sendall, CONTENT * 10)

    def test_a_half_closed_connection_works_one_way(self):
        client, accepted = self.pair()
        client.shutdown(socket.SHUT_WR)
        self.fails(errno.EPIPE, client.send, b"?")
        self.assertEqual((accepted.recv(1), accepted.send(b"!"), client.recv(1)), (b"", 1, b"!"))

    def test_a_close_without_lingering_resets(self):
        for order in 1, -1:
            one, other = self.pair()[::order]
            one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            one.close()
            self.fails(errno.ECONNRESET, other.recv, 1)
            self.fails(errno.EPIPE, other.send, b"?")

    def test_an_unconnected_socket_says_so(self):
        own = self.socket()
        self.fails(errno.ENOTCONN, own.recv, 1)
        self.fails(errno.ENOTCONN, own.shutdown, socket.SHUT_WR)
        self.fails(errno.EPIPE, own.send, b"?")

    def test_many_small_writes_need_no_reader(self):
        client = self.pair()[0]
        self.assertEqual(sum(client.send(b"?", socket.MSG_DONTWAIT) for _ in range(500)), 500)

    def test_a_shutdown_wakes_the_thread_that_accepts(self):
        server = self.server()
        self.thread(lambda: (time.sleep(0.01), server.shutdown(socket.SHUT_RDWR)))
        self.fails(errno.EINVAL, server.accept)


class OtherSockets(Case):
    def test_udp_is_answered_or_refused(self):
        server, client = (self.socket(kind=socket.SOCK_DGRAM) for _ in "12")
        server.bind(("127.0.0.1", 0))
        self.thread(lambda: server.sendto(*server.recvfrom(9)))
        client.connect(server.getsockname())
        client.send(b"echo")
        self.assertEqual(client.recv(9), b"echo")
        print(client.getsockname(), client.getpeername())
        server.close()
        client.send(b"?")
        self.fails(errno.ECONNREFUSED, client.recv, 1)

    def test_one_call_moves_several_messages(self):
        one, other = map(self.enterContext, socket.socketpair(type=socket.SOCK_DGRAM))
        empty, wait_for_one = ctypes.create_string_buffer(3 * 64), 0x10000
        self.assertEqual(LIBC.sendmmsg(one.fileno(), empty, 2, 0), 2)
        self.assertEqual(LIBC.recvmmsg(other.fileno(), empty, 3, wait_for_one, None), 2)

    def test_the_machine_knows_its_interfaces(self):
        self.assertIn((1, "lo"), socket.if_nameindex())

    def test_a_full_unix_listener_asks_to_try_again(self):
        server, first, second = (self.socket(socket.AF_UNIX) for _ in "123")
        server.bind("socket")
        server.listen(0)
        first.connect("socket")
        second.setblocking(False)
        self.fails(errno.EAGAIN, second.connect, "socket")

    def test_a_poll_takes_many_descriptors(self):
        poll, events = select.poll(), [os.eventfd(0) for _ in range(600)]
        for fd in events:
            self.addCleanup(os.close, fd)
            poll.register(fd, select.POLLIN)
        self.thread(lambda: (time.sleep(0.01), os.eventfd_write(events[-1], 1)))
        self.assertEqual(poll.poll(), [(events[-1], select.POLLIN)])


class Files(Case):
    def test_sendfile_fills_a_file_and_a_socket(self):
        source, copy = self.file("source", CONTENT), self.file("copy")
        self.assertEqual((os.sendfile(copy, source, 5, 3), os.pread(copy, 9, 0)), (3, CONTENT[5:8]))
        one, other = map(self.enterContext, socket.socketpair())
        self.thread(lambda: (os.sendfile(one.fileno(), source, None, 1 << 30), one.close()))
        self.assertEqual(read_all(other.fileno()), CONTENT)
        self.assertEqual(os.lseek(source, 0, os.SEEK_CUR), len(CONTENT))

    def test_copy_file_range_keeps_its_offsets(self):
        source, copy = self.file("source", CONTENT), self.file("copy", b"....")
        begin, to = ctypes.c_long(7), ctypes.c_long(1)
        self.assertEqual(LIBC.copy_file_range(source, ctypes.byref(begin), copy, ctypes.byref(to), 2, 0), 2)
        self.assertEqual((os.pread(copy, 9, 0), begin.value, to.value), (b".\7\10.", 9, 3))
        self.assertEqual((LIBC.copy_file_range(copy, None, copy, None, 2, 0), ctypes.get_errno()), (-1, errno.EINVAL))

    def test_splice_passes_through_pipes(self):
        source, copy = self.file("source", CONTENT), self.file("copy")
        (out, into), (client, accepted) = os.pipe(), self.pair()
        self.assertEqual((os.splice(source, into, 100), os.splice(out, client.fileno(), 999)), (100, 100))
        self.assertEqual((os.splice(accepted.fileno(), into, 999), os.splice(out, copy, 999)), (100, 100))
        self.assertEqual(os.pread(copy, 999, 0), CONTENT[:100])

    def test_tee_waits_for_bytes_and_leaves_them(self):
        (out, into), (copy, into_copy) = os.pipe(), os.pipe()
        self.thread(lambda: (time.sleep(0.01), os.write(into, b"both")))
        self.assertEqual((LIBC.tee(out, into_copy, 9, 0), os.read(out, 9), os.read(copy, 9)), (4, b"both", b"both"))

    def test_a_named_pipe_waits_for_its_other_end(self):
        os.mkfifo("pipe")
        for reader_s, writer_s in (0, 0.01), (0.01, 0):
            with subprocess.Popen(["sh", "-c", f"sleep {writer_s}; echo through >pipe"]):
                time.sleep(reader_s)
                with open("pipe") as pipe:
                    self.assertEqual(pipe.read(), "through\n")

    def test_times_are_kept_as_they_are_set(self):
        self.file("file")
        for times in (1, 2), (0, 0), (-5 * 10**9, 7):
            os.utime("file", ns=times)
            self.assertEqual((os.stat("file").st_atime_ns, os.stat("file").st_mtime_ns), times)
        self.assertGreater(os.stat("file").st_ctime, 10**9)

    def test_a_folder_is_modified_with_its_entries(self):
        for change in (lambda: self.file("a"), lambda: os.rename("a", "b"), lambda: os.symlink("b", "c"),
                       lambda: os.unlink("b"), lambda: os.mkdir("d"), lambda: os.rmdir("d")):
            os.utime(".", (5, 5))
            change()
            self.assertGreater(os.stat(".").st_mtime, 5)


class Processes(Case):
    def sleeper(self):
        child = self.enterContext(subprocess.Popen(["sleep", "1000"]))
        self.addCleanup(child.kill)
        return child

    def test_posix_spawn_reports_a_missing_program(self):
        self.fails(errno.ENOENT, os.posix_spawn, "/no/such/program", ["program"], {})

    def test_a_spawned_childs_descriptors_are_its_own(self):
        client, accepted = self.pair()
        actions = [(os.POSIX_SPAWN_DUP2, self.file("file"), client.fileno())]
        os.waitpid(os.posix_spawn(shutil.which("true"), ["true"], {}, file_actions=actions), 0)
        self.thread(lambda: (time.sleep(0.01), accepted.send(b"!")))
        self.assertEqual(client.recv(1), b"!")

    def test_a_pidfd_takes_signals(self):
        child = self.sleeper()
        self.addCleanup(os.close, fd := LIBC.syscall(PIDFD_OPEN, child.pid, 0))
        self.assertEqual(LIBC.syscall(PIDFD_SEND_SIGNAL, fd, signal.SIGTERM, None, 0), 0)
        self.assertEqual((select.select([fd], [], [])[0], child.wait()), ([fd], -signal.SIGTERM))

    def test_a_parent_learns_of_a_stop(self):
        pid = self.sleeper().pid
        os.kill(pid, signal.SIGSTOP)
        self.assertEqual(os.WSTOPSIG(os.waitpid(pid, os.WUNTRACED)[1]), signal.SIGSTOP)
        os.kill(pid, signal.SIGCONT)
        self.assertEqual(os.waitid(os.P_PID, pid, os.WCONTINUED).si_code, os.CLD_CONTINUED)

    def test_a_child_inherits_niceness(self):
        said = subprocess.check_output(["nice", "-n", "3", "sh", "-c", "nice; :"])
        self.assertEqual(int(said), min(os.nice(0) + 3, 19))

    def test_a_program_starts_from_a_descriptor(self):
        script = "import os, sys; os.execve(os.open('/bin/sh', 0), ['sh', '-c', 'exit 7'], {})"
        self.assertEqual(subprocess.call([sys.executable, "-S", "-c", script]), 7)


class Timers(Case):
    def test_a_timerfd_counts_its_periods(self):
        self.addCleanup(os.close, fd := os.timerfd_create(time.CLOCK_MONOTONIC))
        begin = time.monotonic()
        os.timerfd_settime(fd, initial=0.02, interval=0.01)
        select.select([fd], [], [])
        self.assertGreaterEqual(time.monotonic() - begin, 0.02)
        time.sleep(0.03)
        self.assertGreaterEqual(os.eventfd_read(fd), 4)
        os.timerfd_settime(fd, initial=0)
        self.assertEqual((os.timerfd_gettime(fd), select.select([fd], [], [], 0.03)[0]), ((0, 0), []))

    def test_a_timer_outlives_the_thread_that_set_it(self):
        self.addCleanup(os.close, fd := os.timerfd_create(time.CLOCK_MONOTONIC))
        self.thread(lambda: (time.sleep(0.01), os.timerfd_settime(fd, initial=0.01)))
        self.assertEqual(os.eventfd_read(fd), 1)

    def test_a_posix_timer_sends_its_signal(self):
        self.addCleanup(signal.pthread_sigmask, signal.SIG_SETMASK,
                        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM]))
        timer = ctypes.c_void_p()
        self.assertEqual(LIBC.timer_create(time.CLOCK_MONOTONIC, None, ctypes.byref(timer)), 0)
        LIBC.timer_settime(timer, 0, struct.pack("4q", 0, 0, 0, 10**7), None)
        self.assertEqual((signal.sigwaitinfo([signal.SIGALRM]).si_signo, LIBC.timer_delete(timer)), (signal.SIGALRM, 0))

    def test_sleep_takes_no_cpu_time(self):
        wall, used = time.monotonic(), time.thread_time()
        time.sleep(0.2)
        self.assertLess(time.thread_time() - used, (time.monotonic() - wall) / 2)


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    for case, reason in result.skipped:
        print(f"SKIP {case.id()}: {reason}")
    raise SystemExit(not result.wasSuccessful())
