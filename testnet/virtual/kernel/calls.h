/* Every system call that the simulator knows, with the function that answers it.  Any other one
 * stops the run, since it might wait or bring in a source of chance.
 *
 *     pass     goes to the kernel, where it is deterministic while one thread runs at a time
 *     quiet    likewise, and cannot make a descriptor ready
 *     succeed  would only tune the host
 *     absent   fails with ENOSYS, for which its users have another way
 *     refuse   fails with EPERM, as in a container */
#pragma once

#include <sys/syscall.h>

#ifndef SYS_fchmodat2 /* which newer C libraries try first */
#define SYS_fchmodat2 452
#endif

/* clang-format off */
#define SIMK_CALLS(X)                                                                              \
    /* clock.c */                                                                                  \
    X(clock_gettime, clock_gettime) X(gettimeofday, gettimeofday) X(time, time)                    \
    X(nanosleep, nanosleep) X(clock_nanosleep, clock_nanosleep) X(pause, pause)                    \
    X(sched_yield, sched_yield) X(alarm, alarm) X(setitimer, itimer) X(getitimer, itimer)          \
    X(clock_getres, quiet) X(clock_settime, refuse) X(settimeofday, refuse) X(adjtimex, refuse)    \
    X(clock_adjtime, refuse)                                                                       \
    /* timers.c */                                                                                 \
    X(timer_create, timer_create) X(timer_settime, timer) X(timer_gettime, timer)                  \
    X(timer_getoverrun, timer) X(timer_delete, timer) X(timerfd_create, timerfd_create)            \
    X(timerfd_settime, timer) X(timerfd_gettime, timer)                                            \
    /* futex.c */                                                                                  \
    X(futex, futex) X(set_robust_list, quiet) X(set_tid_address, quiet)                            \
    /* poll.c */                                                                                   \
    X(poll, poll) X(ppoll, poll) X(select, select) X(pselect6, select) X(epoll_wait, epoll_wait)   \
    X(epoll_pwait, epoll_wait) X(epoll_pwait2, epoll_wait) X(epoll_create, pass)                   \
    X(epoll_create1, pass) X(epoll_ctl, pass) X(io_uring_setup, absent) X(io_setup, absent)        \
    /* descriptors.c */                                                                            \
    X(close, close) X(close_range, close_range) X(dup, dup) X(dup2, dup) X(dup3, dup)              \
    X(fcntl, fcntl) X(flock, flock) X(ioctl, quiet) X(pipe, quiet) X(pipe2, quiet)                 \
    X(eventfd, quiet) X(eventfd2, quiet) X(memfd_create, quiet) X(inotify_init, quiet)             \
    X(inotify_init1, quiet) X(inotify_add_watch, quiet) X(inotify_rm_watch, pass)                  \
    /* transfer.c */                                                                               \
    X(read, read) X(readv, read) X(pread64, read) X(preadv, read) X(recvfrom, read)                \
    X(recvmsg, read) X(getdents64, read) X(write, write) X(writev, write) X(pwrite64, write)       \
    X(pwritev, write) X(sendto, write) X(sendmsg, write) X(lseek, quiet) X(preadv2, absent)        \
    X(pwritev2, absent) X(getdents, read)                                                          \
    /* copies.c */                                                                                 \
    X(sendfile, sendfile) X(copy_file_range, copy_file_range) X(splice, splice) X(tee, tee)        \
    X(vmsplice, absent) X(sendmmsg, messages) X(recvmmsg, messages)                                \
    /* files.c */                                                                                  \
    X(open, open) X(openat, open) X(creat, open) X(openat2, absent) X(fsync, sync_file)            \
    X(fdatasync, sync_file) X(sync, sync_all) X(syncfs, sync_all) X(ftruncate, resize)             \
    X(truncate, resize) X(fallocate, resize) X(sync_file_range, succeed) X(fadvise64, succeed)     \
    X(readahead, succeed)                                                                          \
    /* folders.c */                                                                                \
    X(mkdir, make) X(mkdirat, make) X(link, link) X(linkat, link) X(rename, rename)                \
    X(renameat, rename) X(renameat2, rename) X(unlink, unlink) X(unlinkat, unlink)                 \
    X(rmdir, unlink) X(symlink, symlink) X(symlinkat, symlink) X(mknod, make) X(mknodat, make)     \
    X(chdir, quiet) X(fchdir, quiet) X(getcwd, quiet) X(chroot, refuse) X(mount, refuse)           \
    X(umount2, refuse) X(name_to_handle_at, absent)                                                \
    /* status.c */                                                                                 \
    X(stat, stat) X(lstat, stat) X(fstat, stat) X(newfstatat, stat) X(statx, absent)               \
    X(utimensat, utimensat) X(access, quiet) X(faccessat, quiet) X(faccessat2, quiet)              \
    X(statfs, statfs) X(fstatfs, statfs) X(umask, quiet) X(chmod, pass) X(fchmod, pass)            \
    X(fchmodat, pass) X(chown, pass) X(fchown, pass) X(lchown, pass) X(fchownat, pass)             \
    X(getxattr, quiet) X(lgetxattr, quiet) X(fgetxattr, quiet) X(listxattr, quiet)                 \
    X(llistxattr, quiet) X(flistxattr, quiet) X(setxattr, pass) X(lsetxattr, pass)                 \
    X(fsetxattr, pass) X(removexattr, pass) X(lremovexattr, pass) X(fremovexattr, pass)            \
    X(fchmodat2, absent)                                                                           \
    /* sockets.c */                                                                                \
    X(socket, socket) X(bind, bind) X(listen, listen) X(connect, connect) X(accept, accept)        \
    X(accept4, accept) X(getsockname, socket_name) X(getpeername, socket_name)                     \
    X(setsockopt, socket_option) X(getsockopt, socket_option) X(socketpair, quiet)                 \
    X(shutdown, shutdown)                                                                          \
    /* processes.c and programs.c */                                                               \
    X(clone, clone) X(fork, clone) X(vfork, clone) X(clone3, absent) X(execve, execve)             \
    X(exit, exit) X(exit_group, exit) X(wait4, wait) X(waitid, wait) X(prctl, prctl)               \
    X(pidfd_open, quiet) X(getpid, quiet) X(gettid, quiet) X(getppid, quiet) X(getpgid, quiet)     \
    X(getpgrp, quiet) X(setpgid, quiet) X(getsid, quiet) X(setsid, quiet) X(getuid, quiet)         \
    X(geteuid, quiet) X(getgid, quiet) X(getegid, quiet) X(getresuid, quiet) X(getresgid, quiet)   \
    X(getgroups, quiet) X(capget, quiet) X(prlimit64, quiet) X(getrlimit, quiet)                   \
    X(setrlimit, quiet) X(setresuid, quiet) X(setresgid, quiet) X(setuid, quiet) X(setgid, quiet)  \
    X(setfsuid, quiet) X(setfsgid, quiet) X(capset, quiet) X(execveat, absent) X(setreuid, quiet)  \
    X(setregid, quiet) X(setgroups, quiet) X(personality, refuse) X(unshare, refuse)               \
    X(setns, refuse) X(ptrace, refuse) X(pidfd_getfd, refuse)                                      \
    /* entry.c and loader.c */                                                                     \
    X(arch_prctl, arch_prctl) X(readlink, readlink) X(readlinkat, readlink)                        \
    /* signals.c */                                                                                \
    X(kill, kill) X(tgkill, directed_signal) X(rt_sigaction, sigaction)                            \
    X(rt_sigprocmask, sigprocmask) X(rt_sigsuspend, sigsuspend) X(rt_sigtimedwait, sigtimedwait)   \
    X(sigaltstack, sigaltstack) X(rt_sigpending, quiet) X(signalfd, quiet) X(signalfd4, quiet)     \
    X(pidfd_send_signal, pidfd_signal) X(tkill, directed_signal)                                   \
    X(rt_sigqueueinfo, directed_signal) X(rt_tgsigqueueinfo, directed_signal)                      \
    /* machine.c */                                                                                \
    X(getrandom, getrandom) X(sched_getaffinity, affinity) X(getcpu, getcpu) X(getrusage, usage)   \
    X(times, usage) X(sysinfo, sysinfo) X(getpriority, priority) X(uname, quiet)                   \
    X(sched_setaffinity, succeed) X(sched_setattr, succeed) X(sched_getattr, absent)               \
    X(sched_setscheduler, succeed) X(sched_getscheduler, succeed) X(sched_setparam, succeed)       \
    X(sched_getparam, quiet) X(sched_get_priority_max, quiet) X(sched_get_priority_min, quiet)     \
    X(setpriority, priority) X(ioprio_set, succeed) X(rseq, absent) X(membarrier, quiet)           \
    X(get_mempolicy, absent) X(set_mempolicy, absent) X(mbind, absent)                             \
    X(sched_rr_get_interval, succeed) X(ioprio_get, succeed) X(sethostname, refuse)                \
    X(perf_event_open, refuse) X(bpf, refuse)                                                      \
    /* memory */                                                                                   \
    X(brk, quiet) X(mmap, quiet) X(munmap, munmap) X(mremap, quiet) X(mprotect, quiet)             \
    X(madvise, quiet) X(msync, quiet) X(mlock, succeed) X(munlock, succeed) X(mlockall, succeed)   \
    X(munlockall, succeed) X(pkey_alloc, absent) X(mincore, absent) X(mlock2, succeed)             \
    X(shmget, absent)
/* clang-format on */
