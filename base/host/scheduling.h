/* Hints to Linux's scheduler about the calling thread, which threads that it makes inherit.  They
 * change when a thread runs, not how much.  Kernels before 6.12 ignore the length of a slice, and a
 * thread under another policy than the default is left alone.  Source: sched_setattr(2). */
#pragma once

/* A short slice: when it wakes, it preempts a thread that computes. */
void td_schedule_promptly(void);
/* The default slice, and it preempts nobody when it wakes. */
void td_schedule_as_batch(void);
/* Sets the name that `top -H` and profilers show; Linux keeps 15 bytes of it. */
void td_thread_name(const char *name);
