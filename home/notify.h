/* Readiness and watchdog messages for a service manager, as sd_notify(3) describes them: datagrams
 * to the socket that $NOTIFY_SOCKET names.  Without that variable every function does nothing.
 *
 * Any thread may call any of them.  None blocks; a message that cannot be sent is reported on
 * standard error, once for each run of failures. */
#pragma once

/* The service does its work from now on.  Also ends node_notify_reopening. */
void node_notify_ready(void);

/* Feed the watchdog.  Call it from the work loop itself, at any rate: at most four messages leave
 * in each $WATCHDOG_USEC, and none if that is unset or $WATCHDOG_PID names another process. */
void node_notify_alive(void);

/* The work loop pauses to open its files again, which may take as long as a start.  The watchdog
 * allows an hour, until node_notify_ready. */
void node_notify_reopening(void);

/* An orderly shutdown has begun. */
void node_notify_stopping(void);

/* In a forked child that does the service's work, before it has threads: feed the parent's
 * watchdog from here.  The unit needs NotifyAccess=all. */
void node_notify_inherit(void);
