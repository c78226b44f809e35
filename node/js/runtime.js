// go-ethereum's API for JavaScript tracers, over the events of node/rpc/tracers/js_trace.c.  ES5, for Duktape.
//
// The node sends arrays of events.  An instruction is an array, with the fields below; any other event is an object.
// The first byte of a reply says what it is:
//   .           the batch is done; "begin" adds "step" if it wants instructions, and "result" its JSON
//   !           an error, with its text
//   b, n, c, e  asks for the balance, nonce, code or existence of an address
//   s           asks for the value at an address and slot
//   k           asks for the Keccak hash of bytes
/* global Duktape, bigInt */

/**
 * @param {(message: string | Uint8Array) => void} send
 * @param {() => any} receive
 * @param {(source: string) => string} toES5
 */
(function (send, receive, toES5) {
  "use strict";
  // WRITTEN and the words from TOP on, top first, are what the frame's previous instruction changed.
  var PC = 0, OPCODE = 1, GAS = 2, COST = 3, REFUND = 4, STACK_SIZE = 5, MEMORY_BASE = 6, MEMORY_SIZE = 7;
  var WRITTEN_AT = 8, WRITTEN = 9, ERROR = 10, TOP = 11;
  var PADDING_MAX = 1 << 20; // zeros that a slice may have beyond the memory, as in go-ethereum

  var loaded, create, globals; // of the call
  var tracer, running; // of the transaction; the name of the function that runs
  var frames = [], frame, step, outcome;

  // ---- numbers

  /**
   * A bigInt that is parsed only when it is calculated with.  Most are just printed.
   * @param {string} hex a quantity
   */
  function Word(hex) { this.hex = hex; }
  Word.prototype = Object.create(bigInt.prototype);
  /** @type {(word: Word) => any} */
  function parsed(word) {
    if (!word.parsed) {
      var end = 2 + (word.hex.length - 3) % 12 + 1;
      word.parsed = bigInt(Number(word.hex.slice(0, end)));
      for (; end < word.hex.length; end += 12)
        word.parsed = word.parsed.multiply(0x1000000000000).add(parseInt(word.hex.substr(end, 12), 16));
    }
    return word.parsed;
  }
  Object.keys(Object.getPrototypeOf(bigInt.zero)).forEach(function (name) {
    Word.prototype[name] = function () { return parsed(this)[name].apply(this.parsed, arguments); };
  });
  Object.keys(bigInt.zero).forEach(function (name) {
    Object.defineProperty(Word.prototype, name, { get: function () { return parsed(this)[name]; } });
  });
  Word.prototype.toString = function (radix) {
    return radix === 16 ? this.hex.slice(2) : parsed(this).toString(radix);
  };

  // ---- bytes

  /** @type {(value: string | number[] | Uint8Array) => Uint8Array} */
  function bytes(value) {
    if (value instanceof Uint8Array) return value;
    if (Array.isArray(value)) return new Uint8Array(value);
    if (typeof value !== "string") throw new TypeError("invalid buffer type");
    var digits = value[1] === "x" || value[1] === "X" ? value.slice(2) : value;
    return Object(Duktape.dec("hex", digits.length % 2 ? "0" + digits : digits));
  }

  /** @type {(value: any, size: number) => Uint8Array} Cuts or pads on the left. */
  function sized(value, size) {
    var from = bytes(value).subarray(-size), to = new Uint8Array(size);
    to.set(from, size - from.length);
    return to;
  }

  /** @type {(kind: string, parts: ArrayLike<number>[]) => any} */
  function ask(kind, parts) {
    var message = new Uint8Array(parts.reduce(function (sum, part) { return sum + part.length; }, 1));
    message[0] = kind.charCodeAt(0);
    parts.reduce(function (at, part) { message.set(part, at); return at + part.length; }, 1);
    send(message);
    return receive();
  }

  /** @type {(what: string, begin: number, end: number, size: number) => never} */
  function outOfBounds(what, begin, end, size) {
    throw new RangeError("tracer accessed out of bound " + what + ": available " + size + ", from " + begin + " to " + end);
  }

  /** @type {(begin: number, end: number, padding: number) => Uint8Array} */
  function readMemory(begin, end, padding) {
    var base = step[MEMORY_BASE], size = step[MEMORY_SIZE];
    if (begin === end) return new Uint8Array(0);
    if (!(begin >= base && end > begin && end <= base + size + padding)) outOfBounds("memory", begin, end, size);
    var copy = new Uint8Array(end - begin);
    copy.set(frame.memory.subarray(begin - base, end - base));
    return copy;
  }

  // ---- what scripts see

  var helpers = {
    toHex: function (value) { return "0x" + Duktape.enc("hex", bytes(value)); },
    toWord: function (value) { return sized(value, 32); },
    toAddress: function (value) { return sized(value, 20); },
    toContract: function (from, nonce) {
      var digits = +nonce ? bytes(nonce.toString(16)) : [], head = nonce > 0 && nonce < 0x80 ? [] : [0x80 + digits.length];
      return sized(ask("k", [[0xd5 + head.length + digits.length, 0x94], sized(from, 20), head, digits]), 20);
    },
    toContract2: function (from, salt, code) {
      return sized(ask("k", [[0xff], sized(from, 20), sized(salt, 32), bytes(ask("k", [bytes(code)]))]), 20);
    },
    isPrecompiled: function (address) { return loaded.precompiles.indexOf(helpers.toHex(sized(address, 20))) >= 0; },
    slice: function (value, begin, end) {
      var all = bytes(value);
      if (!(begin >= 0 && begin <= end && end <= all.length)) outOfBounds("memory", begin, end, all.length);
      return new Uint8Array(all.subarray(begin, end));
    },
  };

  var db = {
    getBalance: function (address) { return new Word(ask("b", [sized(address, 20)])); },
    getNonce: function (address) { return ask("n", [sized(address, 20)]); },
    getCode: function (address) { return bytes(ask("c", [sized(address, 20)])); },
    getState: function (address, slot) { return bytes(ask("s", [sized(address, 20), sized(slot, 32)])); },
    exists: function (address) { return ask("e", [sized(address, 20)]); },
  };

  var log = {
    getPC: function () { return step[PC]; },
    getGas: function () { return step[GAS]; },
    getCost: function () { return step[COST]; },
    getDepth: function () { return frames.length; },
    getRefund: function () { return step[REFUND]; },
    getError: function () { return step[ERROR] || undefined; },
    op: {
      toNumber: function () { return step[OPCODE]; },
      toString: function () { return loaded.opcodes[step[OPCODE]]; },
      isPush: function () { return step[OPCODE] >= 0x5f && step[OPCODE] <= 0x7f; },
    },
    stack: {
      length: function () { return step[STACK_SIZE]; },
      peek: function (index) {
        var size = step[STACK_SIZE];
        if (!(index >= 0 && index < size)) outOfBounds("stack", index, index + 1, size);
        return new Word(frame.stack[size - 1 - index]);
      },
    },
    memory: {
      length: function () { return step[MEMORY_BASE] + step[MEMORY_SIZE]; },
      slice: function (begin, end) { return readMemory(+begin, +end, PADDING_MAX); },
      getUint: function (at) { return new Word(helpers.toHex(readMemory(+at, +at + 32, 0)).replace(/x0{0,63}/, "x")); },
    },
    contract: {
      getCaller: function () { return bytes(frame.caller); },
      getAddress: function () { return bytes(frame.address); },
      getValue: function () { return new Word(frame.value); },
      getInput: function () { return bytes(frame.type.startsWith("CREATE") ? "" : frame.input); },
    },
  };

  var callFrame = {
    getType: function () { return frame.type; },
    getFrom: function () { return bytes(frame.from); },
    getTo: function () { return bytes(frame.to); },
    getInput: function () { return bytes(frame.input); },
    getGas: function () { return frame.gas; },
    getValue: function () { return frame.type === "STATICCALL" ? undefined : new Word(frame.value); },
  };

  var frameResult = {
    getGasUsed: function () { return outcome.gasUsed; },
    getOutput: function () { return bytes(outcome.output); },
    getError: function () { return outcome.error; },
  };

  // ---- events

  /** @type {(name: string, first: any, second?: any) => any} */
  function invoke(name, first, second) {
    running = name;
    return typeof tracer[name] === "function" ? tracer[name](first, second) : undefined;
  }

  /** @type {(event: any[]) => void} */
  function onStep(event) {
    var stack = frame.stack, at = event[STACK_SIZE] - 1 + TOP;
    // The executor runs empty init code as a STOP, where go-ethereum runs nothing.
    if (frame.input === "0x" && frame.type.startsWith("CREATE")) return;
    step = frame.step = event;
    for (var i = event.length - 1; i >= TOP; i--) stack[at - i] = event[i];
    if (event[WRITTEN] !== "0x") {
      var old = frame.memory;
      if (old.length < event[MEMORY_SIZE]) (frame.memory = new Uint8Array(2 * event[MEMORY_SIZE])).set(old);
      frame.memory.set(bytes(event[WRITTEN]), event[WRITTEN_AT] - event[MEMORY_BASE]);
    }
    invoke("step", log, db);
  }

  /** @type {Record<string, (event: any) => string | void>} */
  var handlers = {
    load: function (event) {
      loaded = event;
      create = new Function("return (" + toES5(event.code) + "\n)");
      globals = Object.keys(globalThis);
    },
    begin: function () {
      running = undefined;
      Object.keys(globalThis).forEach(function (name) { if (globals.indexOf(name) < 0) delete globalThis[name]; });
      Object.assign(globalThis, helpers);
      tracer = create();
      ["result", "fault"].forEach(function (name) {
        if (typeof tracer[name] !== "function") throw "trace object must expose a function " + name + "()";
      });
      if (typeof tracer.enter !== typeof tracer.exit) throw "trace object must expose either both or none of enter() and exit()";
      invoke("setup", JSON.stringify(loaded.config));
      return tracer.step && "step";
    },
    enter: function (event) {
      frame = event;
      frame.stack = [];
      // Without step() there are no instructions, and fault() gets a blank one, as in go-ethereum.
      if (!tracer.step) frame.step = [0, 0, 0, 0, 0, 0, 0, 0];
      frame.memory = new Uint8Array(0);
      if (frames.push(frame) > 1) invoke("enter", callFrame);
    },
    exit: function (event) {
      outcome = event;
      step = frame.step || step;
      // After RETURN it is the code's deposit that failed, and no instruction.
      if (event.error && frame.step && !step[ERROR] && log.op.toString() !== "RETURN") {
        step[ERROR] = event.error;
        invoke("fault", log, db);
      }
      if (frames.length > 1) invoke("exit", frameResult);
      frames.pop();
      frame = frames[frames.length - 1];
    },
    destroy: function (event) {
      handlers.enter(event);
      handlers.exit(event);
    },
    result: function (ctx) {
      delete ctx.event;
      ["from", "to", "input", "output", "coinbase", "blockHash", "txHash"].forEach(function (name) {
        if (name in ctx) ctx[name] = bytes(ctx[name]);
      });
      ctx.value = new Word(ctx.value);
      ctx.gasPrice = new Word(ctx.gasPrice);
      return (JSON.stringify(invoke("result", ctx, db)) || "null").replace(/[^ -~]/g, function (letter) {
        return "\\u" + (0x10000 + letter.charCodeAt(0)).toString(16).slice(1);
      });
    },
  };

  try {
    for (;;) {
      var batch = receive(), said;
      for (var i = 0; i < batch.length; i++) {
        var event = batch[i];
        said = event.length ? onStep(event) : handlers[event.event](event);
      }
      send("." + (said || ""));
    }
  } catch (error) {
    tracer = undefined; // it may have taken all memory
    send("!" + String(error).slice(0, 400) + (running ? "    in server-side tracer function '" + running + "'" : ""));
  }
});
