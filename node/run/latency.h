/* What a process with sequencer.block_gap asks of the system, so that a receipt's way through its
 * threads and timers takes no longer than the work. */
#pragma once

#include <event2/event.h>
#include <stdbool.h>

/* The node's event loop; NULL on failure.  With `paced` its timers are exact, and threads made
 * from now on preempt other processes when they wake, where the kernel supports that. */
struct event_base *run_loop_new(bool paced);
