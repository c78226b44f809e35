//! Storage, calls and a heap for a native program of Tandem.
//!
//! Memory begins anew in each call, and only [`storage`] lasts. A panic reverts with its file and line.
#![no_std]

extern crate alloc;

pub mod abi;
mod heap;
#[path = "../tandem.rs"]
#[rustfmt::skip]
mod host;
pub mod storage;
mod word;

pub use alloc::{boxed::Box, format, string::String, vec, vec::Vec};
pub use host::*;
pub use word::{Address, Word};

/// Makes a `fn(constructor: bool)` the program: `entry!(counter::dispatch::<Counter>)`.
#[macro_export]
macro_rules! entry {
    ($dispatch:expr) => {
        #[unsafe(no_mangle)]
        pub extern "C" fn tandem_main(constructor: bool) {
            $dispatch(constructor)
        }
    };
}

/// Whether this is the build of debug.elf.
pub const DEBUG: bool = cfg!(feature = "debug");

/// Like `println!`, for `tandem program run debug.elf`. In the program that is deployed it is
/// nothing, and its arguments are not evaluated.
#[macro_export]
macro_rules! debug {
    ($($arguments:tt)*) => {
        if $crate::DEBUG {
            $crate::print_line(format_args!($($arguments)*))
        }
    };
}

macro_rules! environment {
    ($($(#[$doc:meta])* $name:ident: $type:ty = $op:ident;)*) => {$(
        $(#[$doc])*
        #[inline]
        pub fn $name() -> $type {
            Word::from_word(evm(Op::$op, []))
        }
    )*};
}

environment! {
    /// `msg.sender`.
    caller: Address = CALLER;
    /// `msg.value`, in wei.
    value: U256 = CALLVALUE;
    /// `address(this)`.
    address: Address = ADDRESS;
    /// `block.timestamp`, in seconds.
    timestamp: u64 = TIMESTAMP;
    /// `block.number`.
    block_number: u64 = NUMBER;
    /// `block.chainid`.
    chain_id: u64 = CHAINID;
    /// `msg.data.length`.
    calldata_size: usize = CALLDATASIZE;
    /// The bytes that the last call returned or reverted with.
    return_data_size: usize = RETURNDATASIZE;
}

/// An account's ether, in wei.
pub fn balance(of: Address) -> U256 {
    evm(Op::BALANCE, [of.to_word()])
}

/// A copy of `msg.data`.
pub fn calldata() -> Vec<u8> {
    abi::Source::calldata().first(usize::MAX)
}

/// The hash, as a word.
#[inline]
pub fn keccak256(data: impl AsRef<[u8]>) -> U256 {
    evm(Op::KECCAK256, range(data.as_ref()))
}

/// Logs the data with up to four topics.
#[inline]
pub fn log<const N: usize>(data: &[u8], topics: [U256; N]) {
    let [at, len] = range(data);
    match topics[..] {
        [] => evm(Op::LOG0, [at, len]),
        [a] => evm(Op::LOG1, [at, len, a]),
        [a, b] => evm(Op::LOG2, [at, len, a, b]),
        [a, b, c] => evm(Op::LOG3, [at, len, a, b, c]),
        [a, b, c, d] => evm(Op::LOG4, [at, len, a, b, c, d]),
        _ => panic!("a log has at most four topics"),
    };
}

/// Ends the call with this output.
#[inline]
pub fn finish(output: &[u8]) -> ! {
    loop {
        evm(Op::RETURN, range(output));
    }
}

/// Undoes the call, and ends it with this data.
pub fn revert(data: &[u8]) -> ! {
    loop {
        evm(Op::REVERT, range(data));
    }
}

/// Reverts with Solidity's `Error(string)`, of up to 128 bytes.
pub fn fail(reason: &str) -> ! {
    const TEXT: usize = 68; // behind the selector, the offset and the length
    let len = reason.len().min(128);
    let mut error = [0u8; TEXT + 128];
    error[..4].copy_from_slice(&ERROR_SELECTOR);
    error[35] = 32;
    error[TEXT - 1] = len as u8;
    error[TEXT..TEXT + len].copy_from_slice(&reason.as_bytes()[..len]);
    revert(&error[..TEXT + ((len + 31) & !31)])
}

/// Reverts with the reason unless the condition holds.
#[inline]
pub fn require(condition: bool, reason: &str) {
    if !condition {
        fail(reason)
    }
}

/// As the `gas` of a call: all that the EVM lets a caller pass on, which is 63/64 of what it has.
pub const ALL_GAS: u64 = u64::MAX;

/// Without `wei` it is a static call.
fn send(gas: u64, to: Address, wei: Option<U256>, input: &[u8]) -> bool {
    let ([at, len], none) = (range(input), U256::ZERO);
    let (gas, to) = (gas.to_word(), to.to_word());
    // SAFETY: the range for the output is empty.
    let done = unsafe {
        match wei {
            Some(wei) => evm_unchecked(Op::CALL, [gas, to, wei, at, len, none, none]),
            None => evm_unchecked(Op::STATICCALL, [gas, to, at, len, none, none]),
        }
    };
    bool::from_word(done)
}

/// Calls with at most `gas`, and 2,300 more if it sends ether. Returns whether that succeeded, and
/// copies nothing: [`return_data`] has the answer. The callee may call back, and may use up its gas.
/// An account without code takes the ether and succeeds.
#[must_use = "the call may have failed"]
pub fn call(gas: u64, to: Address, wei: U256, input: &[u8]) -> bool {
    send(gas, to, Some(wei), input)
}

/// As [`call`], but the callee can change nothing.
#[must_use = "the call may have failed"]
pub fn static_call(gas: u64, to: Address, input: &[u8]) -> bool {
    send(gas, to, None, input)
}

/// A copy of the first `limit` bytes, or fewer, that the last call returned or reverted with. The
/// callee chooses how many there are, so the limit should fit the heap.
pub fn return_data(limit: usize) -> Vec<u8> {
    abi::Source::return_data().first(limit)
}

/// Reverts with the data of the last call, cut to the size of the whole heap.
pub fn forward_revert() -> ! {
    unsafe extern "C" {
        fn tandem_forward_revert() -> !;
    }
    // SAFETY: it overwrites the heap, but nothing runs after it.
    unsafe { tandem_forward_revert() }
}
