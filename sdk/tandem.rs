//! Host calls and the panic handler. The crate in `tandem/` is built on this file.

/// A word of the EVM, lowest limb first.
#[derive(Clone, Copy, PartialEq, Eq)]
#[repr(C)]
pub struct U256(pub [u32; 8]);

impl From<usize> for U256 {
    fn from(n: usize) -> Self {
        Self([n as u32, 0, 0, 0, 0, 0, 0, 0])
    }
}

impl U256 {
    pub fn to_be_bytes(self) -> [u8; 32] {
        core::array::from_fn(|i| self.0[7 - i / 4].to_be_bytes()[i % 4])
    }
}

#[derive(Clone, Copy)]
#[rustfmt::skip]
pub enum Op {
    STOP = 0x00, ADD, MUL, SUB, DIV, SDIV, MOD, SMOD, ADDMOD, MULMOD, EXP, SIGNEXTEND, LT = 0x10,
    GT, SLT, SGT, EQ, ISZERO, AND, OR, XOR, NOT, BYTE, SHL, SHR, SAR, CLZ, KECCAK256 = 0x20,
    ADDRESS = 0x30, BALANCE, ORIGIN, CALLER, CALLVALUE, CALLDATALOAD, CALLDATASIZE, CALLDATACOPY,
    GASPRICE = 0x3a, EXTCODESIZE, EXTCODECOPY, RETURNDATASIZE, RETURNDATACOPY, EXTCODEHASH,
    BLOCKHASH, COINBASE, TIMESTAMP, NUMBER, PREVRANDAO, GASLIMIT, CHAINID, SELFBALANCE, BASEFEE,
    BLOBHASH, BLOBBASEFEE, SLOAD = 0x54, SSTORE, GAS = 0x5a, TLOAD = 0x5c, TSTORE, MCOPY,
    LOG0 = 0xa0, LOG1, LOG2, LOG3, LOG4, CREATE = 0xf0, CALL, CALLCODE, RETURN, DELEGATECALL,
    CREATE2, STATICCALL = 0xfa, REVERT = 0xfd, SELFDESTRUCT = 0xff,
}

/// An opcode with its operands in the order of Yul. Offsets into memory are addresses.
///
/// # Safety
/// A range that the opcode writes to must be valid for writes.
#[inline(always)]
pub unsafe fn evm_unchecked<const N: usize>(op: Op, operands: [U256; N]) -> U256 {
    #[repr(C)]
    struct Words<const N: usize>([U256; N], U256); // the result needs a place
    let mut words = Words(operands, U256::from(0));
    let first = &mut words as *mut Words<N> as *mut U256;
    #[cfg(target_arch = "riscv32")]
    unsafe {
        core::arch::asm!("ecall", in("a0") first, in("a7") op as u32, options(nostack));
    }
    // Editors and linters check the code for the host.
    if cfg!(not(target_arch = "riscv32")) {
        panic!("no host call {}", op as u32);
    }
    unsafe { *first }
}

/// The same for opcodes that write no memory. Copies and calls panic.
#[inline(always)]
pub fn evm<const N: usize>(op: Op, operands: [U256; N]) -> U256 {
    use Op::*;
    let copies = matches!(op, CALLDATACOPY | EXTCODECOPY | RETURNDATACOPY | MCOPY);
    assert!(!copies && !matches!(op, CALL | CALLCODE | DELEGATECALL | STATICCALL));
    unsafe { evm_unchecked(op, operands) }
}

/// The operands for a value's bytes.
pub fn range<T: ?Sized>(value: &T) -> [U256; 2] {
    let address = value as *const T as *const u8 as usize;
    [address.into(), core::mem::size_of_val(value).into()]
}

pub fn selector() -> u32 {
    evm(Op::CALLDATALOAD, [0.into()]).0[7]
}

pub fn argument(index: usize) -> U256 {
    assert!(evm(Op::CALLDATASIZE, []).0[0] as usize >= 36 + 32 * index);
    evm(Op::CALLDATALOAD, [(4 + 32 * index).into()])
}

/// Where Solidity's mapping at `slot` keeps the value of `key`.
pub fn mapping_slot(slot: U256, key: U256) -> U256 {
    evm(Op::KECCAK256, range(&[key, slot].map(U256::to_be_bytes)))
}

pub fn abi_return(word: U256) -> ! {
    loop {
        evm(Op::RETURN, range(&word.to_be_bytes()));
    }
}

/// Of Solidity's `Error(string)`.
pub(crate) const ERROR_SELECTOR: [u8; 4] = [0x08, 0xc3, 0x79, 0xa0];

/// Prints a line in `tandem program run debug.elf`, and does nothing in the program that is deployed.
#[inline(always)]
pub fn print_line(line: core::fmt::Arguments) {
    unsafe extern "C" {
        fn tandem_print(text: *const u8, len: usize);
    }
    struct Console;
    impl core::fmt::Write for Console {
        fn write_str(&mut self, text: &str) -> core::fmt::Result {
            unsafe { tandem_print(text.as_ptr(), text.len()) };
            Ok(())
        }
    }
    if cfg!(feature = "debug") {
        let _ = core::fmt::write(&mut Console, format_args!("{line}\n"));
    }
}

/// Reverts with Solidity's `Error("panic at FILE:LINE")`. Formatting the message would double a small program, so
/// only debug.elf prints it.
#[panic_handler]
fn panic(info: &core::panic::PanicInfo) -> ! {
    const TEXT: usize = 68; // behind the selector, the offset and the length
    print_line(format_args!("{info}"));
    let (file, line) = info.location().map_or(("", 0), |at| (at.file(), at.line()));
    let name = file.as_bytes().rsplit(|&byte| byte == b'/').next().unwrap_or(&[]);
    let leading = (0..10).rev().map(|n| line / 10u32.pow(n)).filter(|&part| part > 0);
    let digits = leading.map(|part| b'0' + (part % 10) as u8);
    let text = b"panic at ".iter().chain(name.iter().take(32)).chain(b":").copied().chain(digits);
    let mut error = [0u8; TEXT + 64];
    error[..4].copy_from_slice(&ERROR_SELECTOR);
    error[35] = 32;
    error[TEXT - 1] = error[TEXT..].iter_mut().zip(text).map(|(to, byte)| *to = byte).count() as u8;
    loop {
        evm(Op::REVERT, range(&error));
    }
}
