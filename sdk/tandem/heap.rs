//! The allocator. Freed blocks form a list by address, in which neighbours merge. If none fits, the
//! heap of runtime.c grows, which reverts once the Makefile's HEAP is used up.
use core::alloc::{GlobalAlloc, Layout};
use core::ptr::null_mut;

/// Addresses and sizes are multiples of it, as those of `tandem_alloc` are.
const GRAIN: usize = 16;

unsafe extern "C" {
    fn tandem_alloc(len: usize) -> *mut u8;
}

struct Free {
    size: usize,
    next: *mut Free,
}

static mut FIRST: *mut Free = null_mut();

fn round_up(n: usize, multiple: usize) -> usize {
    (n + (multiple - 1)) & !(multiple - 1)
}

/// Adds a range, which may be empty, to the list.
unsafe fn release(at: usize, size: usize) {
    if size == 0 {
        return;
    }
    // SAFETY: the caller gives the range up, and every block of the list is free memory.
    unsafe {
        let mut link = &raw mut FIRST;
        while !(*link).is_null() && *link as usize + (**link).size < at {
            link = &raw mut (**link).next;
        }
        if !(*link).is_null() && (*link as usize) < at {
            (**link).size += size;
        } else {
            (at as *mut Free).write(Free { size, next: *link });
            *link = at as *mut Free;
        }
        let block = &mut **link;
        if *link as usize + block.size == block.next as usize {
            block.size += (*block.next).size;
            block.next = (*block.next).next;
        }
    }
}

/// Removes the first block of at least that size from the list, or gets a new one.
unsafe fn take(size: usize) -> (usize, usize) {
    // SAFETY: every block of the list is free memory.
    unsafe {
        let mut link = &raw mut FIRST;
        while !(*link).is_null() {
            let block = *link;
            if (*block).size >= size {
                *link = (*block).next;
                return (block as usize, (*block).size);
            }
            link = &raw mut (*block).next;
        }
        (tandem_alloc(size) as usize, size)
    }
}

struct Heap;

// SAFETY: a program has one thread, and a call back into it gets a memory of its own.
unsafe impl GlobalAlloc for Heap {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let (size, align) = (round_up(layout.size(), GRAIN), layout.align().max(GRAIN));
        // SAFETY: only the parts of the block before and after the allocation go back to the list.
        unsafe {
            let (block, taken) = take(size + (align - GRAIN));
            let at = round_up(block, align);
            release(block, at - block);
            release(at + size, block + taken - (at + size));
            at as *mut u8
        }
    }

    unsafe fn dealloc(&self, at: *mut u8, layout: Layout) {
        unsafe { release(at as usize, round_up(layout.size(), GRAIN)) };
    }
}

#[global_allocator]
static HEAP: Heap = Heap;
