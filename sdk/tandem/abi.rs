//! The codec behind the modules that `tandem program bind` generates, which programs use instead.
//!
//! Decoding reverts with "bad calldata" or "bad return data" if a value is cut short or does not
//! fit its type. Encoding reverts if a number does not fit. Source: the Solidity ABI specification.
use crate::{evm, evm_unchecked, require, vec, Address, Op, String, Vec, Word, U256};
use core::{borrow::Borrow, marker::PhantomData};

/// The calldata, or what the last call returned.
#[derive(Clone, Copy)]
pub struct Source {
    returned: bool,
    size: usize,
}

impl Source {
    #[inline]
    pub fn calldata() -> Self {
        let (returned, size) = (false, crate::calldata_size());
        Self { returned, size }
    }

    #[inline]
    pub fn return_data() -> Self {
        let (returned, size) = (true, crate::return_data_size());
        Self { returned, size }
    }

    pub(crate) fn first(self, limit: usize) -> Vec<u8> {
        self.bytes(0, self.size.min(limit))
    }

    #[inline]
    fn refuse(self) -> ! {
        crate::fail(["bad calldata", "bad return data"][self.returned as usize])
    }

    #[inline]
    fn expect(self, condition: bool) {
        if !condition {
            self.refuse()
        }
    }

    /// It must have `count` items of `len` bytes at `at`. `word` and `copy` rely on this check.
    #[inline]
    fn need(self, at: usize, count: usize, len: usize) {
        self.expect(at as u64 + count as u64 * len as u64 <= self.size as u64)
    }

    fn copy(self, to: &mut [u8], at: usize) {
        let op = [Op::CALLDATACOPY, Op::RETURNDATACOPY][self.returned as usize];
        let address = to.as_mut_ptr() as usize;
        // SAFETY: the opcode writes to `to` alone.
        unsafe { evm_unchecked(op, [address.into(), at.into(), to.len().into()]) };
    }

    #[inline]
    fn word(self, at: usize) -> U256 {
        if !self.returned {
            return evm(Op::CALLDATALOAD, [at.into()]);
        }
        let mut bytes = [0; 32];
        self.copy(&mut bytes, at);
        U256::from_be_bytes(bytes)
    }

    /// An offset or a length. With 30 bits, the sum of a few cannot wrap.
    fn size_at(self, at: usize) -> usize {
        self.need(at, 1, 32);
        Uint::<usize, 30>::get(self, at)
    }

    fn bytes(self, at: usize, len: usize) -> Vec<u8> {
        self.need(at, len, 1);
        let mut bytes = vec![0; len];
        self.copy(&mut bytes, at);
        bytes
    }
}

/// Zeros to encode into: a slice, or a vector if there are values of varying length.
pub trait Buffer: AsMut<[u8]> {
    fn grow(&mut self, len: usize);
}

impl Buffer for [u8] {
    fn grow(&mut self, _: usize) {
        unreachable!()
    }
}

impl Buffer for Vec<u8> {
    fn grow(&mut self, len: usize) {
        self.resize(self.len() + len, 0)
    }
}

/// A type of Solidity.
pub trait Type {
    type Value: Borrow<Self::Borrowed>;
    type Borrowed: ?Sized;
    /// Whether its encoding varies in length.
    const DYNAMIC: bool = false;
    /// The bytes that it takes in a tuple: those of an offset, if it is dynamic.
    const HEAD: usize = 32;
    fn get(from: Source, at: usize) -> Self::Value;
    /// For a dynamic type, `at` is the end of `out`, which it lets grow.
    fn put(out: &mut (impl Buffer + ?Sized), at: usize, value: &Self::Borrowed);

    /// An event's topic for a value of one word.
    fn topic(value: &Self::Borrowed) -> U256 {
        let mut word = [0; 32];
        Self::put(&mut word[..], 0, value);
        U256::from_be_bytes(word)
    }
}

/// Decodes the members of a tuple, in order.
pub struct Reader {
    from: Source,
    start: usize,
    head: usize,
}

impl Reader {
    /// The tuple at `at`, whose head has `len` bytes.
    #[inline]
    pub fn new(from: Source, at: usize, len: usize) -> Self {
        from.need(at, len, 1);
        let (start, head) = (at, at);
        Self { from, start, head }
    }

    #[inline]
    pub fn read<T: Type>(&mut self) -> T::Value {
        let head = self.head;
        self.head += T::HEAD;
        if T::DYNAMIC {
            return T::get(self.from, self.start + self.from.size_at(head));
        }
        T::get(self.from, head)
    }
}

/// Encodes the members of a tuple, in order.
pub struct Writer<'a, B: ?Sized> {
    out: &'a mut B,
    start: usize,
    head: usize,
}

impl<'a, B: Buffer + ?Sized> Writer<'a, B> {
    /// The tuple at `at`, for whose head there is room.
    #[inline]
    pub fn new(out: &'a mut B, at: usize) -> Self {
        let (start, head) = (at, at);
        Self { out, start, head }
    }

    #[inline]
    pub fn write<T: Type>(&mut self, value: &T::Borrowed) -> &mut Self {
        let mut at = self.head;
        if T::DYNAMIC {
            at = self.out.as_mut().len();
            put_size(self.out.as_mut(), self.head, at - self.start);
        }
        T::put(self.out, at, value);
        self.head += T::HEAD;
        self
    }
}

#[inline(never)] // each copy would take some hundred bytes
fn put_word(out: &mut [u8], word: &U256) {
    for (bytes, limb) in out[..32].chunks_mut(4).zip(word.0.iter().rev()) {
        bytes.copy_from_slice(&limb.to_be_bytes())
    }
}

fn put_size(out: &mut [u8], at: usize, size: usize) {
    out[at + 28..at + 32].copy_from_slice(&(size as u32).to_be_bytes())
}

/// A number of so many bits, held in a `T`. So are `bool` and `address`.
pub struct Number<T, const BITS: usize, const SIGNED: bool>(PhantomData<T>);
pub type Uint<T, const BITS: usize> = Number<T, BITS, false>;
pub type Int<T, const BITS: usize> = Number<T, BITS, true>;

impl<T, const BITS: usize, const SIGNED: bool> Number<T, BITS, SIGNED> {
    #[inline]
    fn fits(word: U256) -> bool {
        let negative = SIGNED && word.0[7] >> 31 == 1;
        let (sign, bits) = (if negative { u32::MAX } else { 0 }, BITS - SIGNED as usize);
        let wrong = |i: usize| (word.0[i] ^ sign) >> bits.saturating_sub(32 * i);
        (bits / 32..8).fold(0, |all, i| all | wrong(i)) == 0
    }
}

impl<T: Word, const BITS: usize, const SIGNED: bool> Type for Number<T, BITS, SIGNED> {
    type Value = T;
    type Borrowed = T;

    #[inline]
    fn get(from: Source, at: usize) -> T {
        let word = from.word(at);
        from.expect(Self::fits(word));
        T::from_word(word)
    }

    #[inline]
    fn put(out: &mut (impl Buffer + ?Sized), at: usize, value: &T) {
        put_word(&mut out.as_mut()[at..], &Self::topic(value))
    }

    #[inline]
    fn topic(value: &T) -> U256 {
        let word = value.to_word();
        require(Self::fits(word), "a number does not fit its ABI type");
        word
    }
}

/// `bytesN`.
pub struct Fixed<const N: usize>;

impl<const N: usize> Type for Fixed<N> {
    type Value = [u8; N];
    type Borrowed = [u8; N];

    fn get(from: Source, at: usize) -> [u8; N] {
        let mut word = [0; 32];
        from.copy(&mut word, at);
        from.expect(word[N..].iter().all(|&byte| byte == 0));
        core::array::from_fn(|i| word[i])
    }

    fn put(out: &mut (impl Buffer + ?Sized), at: usize, value: &[u8; N]) {
        out.as_mut()[at..at + N].copy_from_slice(value)
    }
}

/// `bytes`.
pub struct Bytes;

impl Type for Bytes {
    type Value = Vec<u8>;
    type Borrowed = [u8];
    const DYNAMIC: bool = true;

    fn get(from: Source, at: usize) -> Vec<u8> {
        from.bytes(at + 32, from.size_at(at))
    }

    fn put(out: &mut (impl Buffer + ?Sized), at: usize, value: &[u8]) {
        out.grow(32 + ((value.len() + 31) & !31));
        put_size(out.as_mut(), at, value.len());
        out.as_mut()[at + 32..][..value.len()].copy_from_slice(value)
    }
}

/// `string`, which must be UTF-8.
pub struct Text;

impl Type for Text {
    type Value = String;
    type Borrowed = str;
    const DYNAMIC: bool = true;

    fn get(from: Source, at: usize) -> String {
        String::from_utf8(Bytes::get(from, at)).unwrap_or_else(|_| from.refuse())
    }

    fn put(out: &mut (impl Buffer + ?Sized), at: usize, value: &str) {
        Bytes::put(out, at, value.as_bytes())
    }
}

fn put_items<T: Type>(out: &mut (impl Buffer + ?Sized), at: usize, items: &[T::Value]) {
    let mut tuple = Writer::new(out, at);
    for item in items {
        tuple.write::<T>(item.borrow());
    }
}

/// `T[N]`.
pub struct Array<T, const N: usize>(PhantomData<T>);

impl<T: Type, const N: usize> Type for Array<T, N> {
    type Value = [T::Value; N];
    type Borrowed = [T::Value; N];
    const DYNAMIC: bool = T::DYNAMIC;
    const HEAD: usize = if T::DYNAMIC { 32 } else { N * T::HEAD };

    fn get(from: Source, at: usize) -> Self::Value {
        let mut tuple = Reader::new(from, at, N * T::HEAD);
        core::array::from_fn(|_| tuple.read::<T>())
    }

    fn put(out: &mut (impl Buffer + ?Sized), at: usize, value: &Self::Value) {
        if T::DYNAMIC {
            out.grow(N * T::HEAD);
        }
        put_items::<T>(out, at, value)
    }
}

/// `T[]`.
pub struct List<T>(PhantomData<T>);

impl<T: Type> Type for List<T> {
    type Value = Vec<T::Value>;
    type Borrowed = [T::Value];
    const DYNAMIC: bool = true;

    fn get(from: Source, at: usize) -> Self::Value {
        let count = from.size_at(at);
        from.need(at + 32, count, T::HEAD);
        let mut tuple = Reader::new(from, at + 32, 0);
        (0..count).map(|_| tuple.read::<T>()).collect()
    }

    fn put(out: &mut (impl Buffer + ?Sized), at: usize, value: &[T::Value]) {
        out.grow(32 + value.len() * T::HEAD);
        put_size(out.as_mut(), at, value.len());
        put_items::<T>(out, at + 32, value)
    }
}

#[inline]
pub fn refuse_ether() {
    require(crate::value().is_zero(), "no ether")
}

fn require_code(callee: Address) {
    let size = evm(Op::EXTCODESIZE, [callee.to_word()]);
    require(!size.is_zero(), "the callee has no code")
}

/// Calls with all gas; without `wei` it is a static call. If the callee fails, this program reverts
/// with its data. As in Solidity, the callee needs code, unless the function has results and gets
/// an answer, as from a precompile.
pub fn call(to: Address, wei: Option<U256>, input: &[u8], has_results: bool) {
    if !has_results {
        require_code(to)
    }
    if !crate::send(crate::ALL_GAS, to, wei, input) {
        crate::forward_revert()
    }
    if has_results && crate::return_data_size() == 0 {
        require_code(to)
    }
}
