// The parts of JavaScript's library that goja, go-ethereum's engine, has and Duktape lacks.  ES5.
// What is an iterator there is an array here, since `for…of` becomes a loop over indexes (syntax.js).
(function () {
  "use strict";

  /** @type {(target: object, members: Record<string, any>) => void} Hidden from for-in, as built-in ones are. */
  function provide(target, members) {
    Object.keys(members).forEach(function (name) {
      if (!(name in target)) Object.defineProperty(target, name, { value: members[name], writable: true, configurable: true });
    });
  }

  /** @type {(index: any, length: number, otherwise: number) => number} A negative one counts from the end. */
  function position(index, length, otherwise) {
    if (index === undefined) return otherwise;
    index = Math.trunc(index) || 0;
    return index < 0 ? Math.max(length + index, 0) : Math.min(index, length);
  }

  /** @type {(text: string, length: number, filler?: string) => string} */
  function padding(text, length, filler) {
    var missing = length - text.length;
    filler = filler === undefined ? " " : String(filler);
    return missing > 0 && filler ? filler.repeat(Math.ceil(missing / filler.length)).slice(0, missing) : "";
  }

  /** @type {(index: number) => any} */
  function at(index) {
    index = Math.trunc(index) || 0;
    return this[index < 0 ? this.length + index : index];
  }

  /** @type {(items: any, map?: Function, self?: any) => any[]} */
  function arrayFrom(items, map, self) {
    if (items instanceof Collection) items = items.$items();
    for (var all = [], i = 0; i < items.length; i++) all.push(map ? map.call(self, items[i], i) : items[i]);
    return all;
  }

  /** @type {(step: 1 | -1, givesIndex: boolean) => Function} */
  function finder(step, givesIndex) {
    return function (test, self) {
      for (var i = step > 0 ? 0 : this.length - 1; i >= 0 && i < this.length; i += step)
        if (test.call(self, this[i], i, this)) return givesIndex ? i : this[i];
      return givesIndex ? -1 : undefined;
    };
  }

  // ---- strings, arrays and objects

  provide(String.prototype, {
    at: at,
    padStart: function (length, filler) { return padding(this, length, filler) + this; },
    padEnd: function (length, filler) { return this + padding(this, length, filler); },
    trimStart: function () { return this.replace(/^\s+/, ""); },
    trimEnd: function () { return this.replace(/\s+$/, ""); },
    replaceAll: function (what, by) {
      return this.replace(what instanceof RegExp ? what : new RegExp(String(what).replace(/\W/g, "\\$&"), "g"), by);
    },
  });

  var LISTS = {
    at: at,
    find: finder(1, false),
    findIndex: finder(1, true),
    findLast: finder(-1, false),
    findLastIndex: finder(-1, true),
    includes: function (value, from) {
      for (var i = position(from, this.length, 0); i < this.length; i++)
        if (this[i] === value || Object.is(this[i], value)) return true;
      return false;
    },
    fill: function (value, from, to) {
      for (var i = position(from, this.length, 0), end = position(to, this.length, this.length); i < end; i++) this[i] = value;
      return this;
    },
    keys: function () { return arrayFrom(this, function (_, i) { return i; }); },
    values: function () { return arrayFrom(this); },
    entries: function () { return arrayFrom(this, function (value, i) { return [i, value]; }); },
  };
  provide(Array.prototype, LISTS);
  provide(Array.prototype, {
    flat: function (depth) {
      depth = depth === undefined ? 1 : depth;
      return this.reduce(function (all, item) { return all.concat(Array.isArray(item) && depth > 0 ? item.flat(depth - 1) : [item]); }, []);
    },
    flatMap: function (map, self) { return this.map(map, self).flat(); },
  });
  provide(Array, { from: arrayFrom, of: function () { return arrayFrom(arguments); } });

  provide(Object, {
    values: function (object) { return Object.keys(object).map(function (key) { return object[key]; }); },
    entries: function (object) { return Object.keys(object).map(function (key) { return [key, object[key]]; }); },
    fromEntries: function (pairs) {
      return arrayFrom(pairs).reduce(function (object, pair) { object[pair[0]] = pair[1]; return object; }, {});
    },
    hasOwn: function (object, key) { return Object.prototype.hasOwnProperty.call(object, key); },
  });

  // ---- bytes

  var BYTES = Uint8Array.prototype;
  provide(BYTES, LISTS);
  ["forEach", "every", "some", "indexOf", "lastIndexOf", "join", "reduce", "reduceRight", "reverse"].forEach(function (name) {
    Object.defineProperty(BYTES, name, { value: Array.prototype[name], writable: true, configurable: true });
  });
  Object.defineProperty(BYTES, "toString", { value: function () { return this.join(); }, writable: true, configurable: true });
  provide(BYTES, {
    slice: function (from, to) { return new Uint8Array(this.subarray(from, to)); },
    map: function (map, self) { return new Uint8Array(arrayFrom(this, map, self)); },
    filter: function (test, self) { return new Uint8Array(arrayFrom(this).filter(test, self)); },
  });
  provide(Uint8Array, {
    from: function (items, map, self) { return new Uint8Array(arrayFrom(items, map, self)); },
    of: function () { return new Uint8Array(arrayFrom(arguments)); },
  });

  // ---- Map and Set

  /** Pairs in the order of insertion; `$places` finds a primitive key's. */
  function Collection() {
    Object.defineProperties(this, { $pairs: { value: [] }, $places: { value: Object.create(null), writable: true } });
  }
  /** @type {(key: any) => string | undefined} */
  function nameOf(key) { return key === Object(key) ? undefined : typeof key + key; }
  provide(Collection.prototype, {
    $find: function (key) {
      return nameOf(key) ? this.$places[nameOf(key)] : this.$pairs.find(function (pair) { return pair[0] === key; });
    },
    $put: function (key, value) {
      var pair = this.$find(key);
      if (!pair) this.$pairs.push(pair = [key]);
      if (nameOf(key)) this.$places[nameOf(key)] = pair;
      pair[1] = value;
      return this;
    },
    has: function (key) { return this.$find(key) !== undefined; },
    delete: function (key) {
      var place = this.$pairs.indexOf(this.$find(key));
      delete this.$places[nameOf(key)];
      return place >= 0 && this.$pairs.splice(place, 1).length === 1;
    },
    clear: function () { this.$pairs.length = 0; this.$places = Object.create(null); },
    keys: function () { return this.$pairs.map(function (pair) { return pair[0]; }); },
    values: function () { return this.$pairs.map(function (pair) { return pair[1]; }); },
    entries: function () { return this.$pairs.map(function (pair) { return pair.slice(); }); },
    forEach: function (visit, self) { this.entries().forEach(function (pair) { visit.call(self, pair[1], pair[0], this); }, this); },
  });
  Object.defineProperty(Collection.prototype, "size", { get: function () { return this.$pairs.length; } });

  /** @type {(put: (this: any, item: any) => void, members: object) => Function} */
  function collection(put, members) {
    function Made(items) {
      Collection.call(this);
      if (items) arrayFrom(items).forEach(put, this);
    }
    Made.prototype = Object.create(Collection.prototype);
    provide(Made.prototype, members);
    return Made;
  }
  provide(globalThis, {
    Map: collection(function (pair) { this.set(pair[0], pair[1]); }, {
      $items: Collection.prototype.entries,
      get: function (key) { return (this.$find(key) || [])[1]; },
      set: Collection.prototype.$put,
    }),
    Set: collection(function (item) { this.add(item); }, {
      $items: Collection.prototype.keys,
      add: function (item) { return this.$put(item, item); },
    }),
  });
})();
