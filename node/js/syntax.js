// Rewrites the ES2015 that tracers use, and Duktape lacks, as ES5: arrow functions, template literals, let and const,
// and for-of over arrays.  Anything else is left for Duktape to accept or refuse.  Lines keep their numbers.

/**
 * A token with the blanks and comments before it.  An opening bracket holds the tokens up to its closing one.
 * @typedef {{ space: string, text: string, inner?: Token[], end?: string }} Token
 */

/** @type {(source: string) => string} */
(function (source) {
  "use strict";
  // Each also matches nothing, so that it never searches beyond its position.
  var SPACE = /(?:\s+|\/\/.*|\/\*[^]*?\*\/)*/g;
  var REGEXP = /\/(?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\\n])+\/\w*|/g;
  var TOKEN = /[\w$]+|"(?:[^"\\]+|\\[^])*"|'(?:[^'\\]+|\\[^])*'|=>|\+\+|--|[^]|/g;
  var TEMPLATE_TEXT = /(?:[^`\\$]+|\\[^]|\$(?!\{))*/g;
  var OPERATOR = /^([-+*/%&|^!~<>=?:,;.]|=>|return|typeof|case|in|of|instanceof|new|void|delete|else)?$/;
  var CONTROL = /^(if|for|while|catch|with)$/;
  var CLOSERS = Object.assign(Object.create(null), { "(": ")", "[": "]", "{": "}" });
  var at = 0;

  /** @type {(pattern: RegExp) => string} */
  function take(pattern) {
    pattern.lastIndex = at;
    var text = pattern.exec(source)[0];
    at += text.length;
    return text;
  }

  /** @type {(tokens: Token[], index: number) => string} */
  function textAt(tokens, index) { return tokens[index] ? tokens[index].text : ""; }

  /** @type {(what: string) => never} */
  function refuse(what) { throw new SyntaxError(what + " (line " + source.slice(0, at).split("\n").length + ")"); }

  /** @type {() => string} */
  function readTemplate() {
    for (var parts = []; ; parts.push("(" + write(read({}, "}").inner) + ")")) {
      parts.push('"' + take(TEMPLATE_TEXT).replace(/\\[^]|"|\r?\n/g, function (text) {
        return text[0] === "\\" ? text : text === '"' ? '\\"' : "\\n\\\n";
      }) + '"');
      if (at >= source.length) refuse("unterminated template");
      if (source[at++] === "`") return '"".concat(' + parts.join(",") + ")";
      at++;
    }
  }

  /** @type {(group: any, closer: string) => Token} */
  function read(group, closer) {
    for (var tokens = group.inner = []; ;) {
      var space = take(SPACE), last = tokens.length - 1;
      var isRegExp = source[at] === "/" && (OPERATOR.test(textAt(tokens, last)) || textAt(tokens, last) === "{" ||
                                            CONTROL.test(textAt(tokens, last - 1)));
      var token = { space: space, text: isRegExp && take(REGEXP) || take(TOKEN) };
      if (token.text === closer) {
        group.end = space + closer;
        return group;
      }
      if (token.text === "") refuse("missing " + closer);
      if (token.text === "`") token.text = readTemplate();
      // Block scopes become `with` statements, which strict code may not have.
      if (last < 0 && closer === "}" && token.text.slice(1, -1) === "use strict") token.text = '""';
      tokens.push(CLOSERS[token.text] ? read(token, CLOSERS[token.text]) : token);
    }
  }

  /** @type {(tokens: Token[], from: number) => number} The index after the expression that begins at `from`. */
  function expressionEnd(tokens, from) {
    for (var i = from + 1, conditions = 0; i < tokens.length; i++) {
      var text = tokens[i].text;
      conditions += (text === "?") - (text === ":");
      var newStatement = tokens[i].space.includes("\n") && /^(?!in$|instanceof$)[\w$]/.test(text) &&
                         !OPERATOR.test(tokens[i - 1].text);
      if (text === "," || text === ";" || conditions < 0 || newStatement) break;
    }
    return i;
  }

  /** @type {(tokens: Token[], index: number) => boolean} */
  function declares(tokens, index) {
    var text = tokens[index].text;
    return (text === "let" || text === "const") && textAt(tokens, index - 1) !== "." && /^[\w$]/.test(textAt(tokens, index + 1));
  }

  /** @type {(tokens: Token[], names: string[]) => string} Turns declarations into assignments; returns their scope. */
  function scope(tokens, names) {
    for (var i = 0; i < tokens.length; i++) {
      if (!declares(tokens, i)) continue;
      tokens[i].text = "";
      for (var k = i; k === i || textAt(tokens, k) === ","; k = expressionEnd(tokens, k + 1)) names.push(textAt(tokens, k + 1));
    }
    return names.length ? "with ({" + names.join(": void 0, ") + ": void 0}) " : "";
  }

  /** @type {(head: Token) => string} Rewrites the brackets of a `for`; returns its scope. */
  function loopScope(head) {
    var tokens = head.inner, of = textAt(tokens, 1) === "of" ? 1 : 2;
    if (textAt(tokens, of) !== "of" || OPERATOR.test(textAt(tokens, of - 1))) return scope(tokens, []);
    var name = tokens[of - 1].text, keyword = tokens[0].text === "var" ? "var " + name + ", " : "";
    var prefix = scope(tokens, ["$items", "$index"]);
    head.inner = [{ space: "", text: keyword + "$index = 0, $items =" + write(tokens.slice(of + 1)) +
      ", $items = $items.$items ? $items.$items() : $items; $index < $items.length && (" + name + " = $items[$index], true); $index++" }];
    return prefix;
  }

  /** @type {(tokens: Token[], index: number) => boolean} Of a "{".  Methods are `name(...) {`. */
  function isFunctionBody(tokens, index) {
    return textAt(tokens, index - 1) === "(" && !CONTROL.test(textAt(tokens, index - 2));
  }

  /** @type {(tokens: Token[], index: number) => boolean} Before a statement, any other colon ends a case. */
  function isLabel(tokens, index) {
    return textAt(tokens, index + 1) === ":" && /^(?!default$)[a-z_$]/i.test(textAt(tokens, index)) &&
           textAt(tokens, index - 1) !== "case" && /^([;:({]|[\w$]*)$/.test(textAt(tokens, index - 1));
  }

  /** @type {(tokens: Token[]) => string} */
  function write(tokens) {
    for (var i = 0, out = [], starts = []; i < tokens.length; i++) {
      var token = tokens[i], next = textAt(tokens, i + 1), prefix;
      starts[i] = out.push(token.space);
      if (next === "=>") {
        var block = textAt(tokens, i + 2) === "{" && tokens[i + 2], end = block ? i + 3 : expressionEnd(tokens, i + 2);
        var body = block ? write(block.inner) + block.end : "return (" + write(tokens.slice(i + 2, end)) + ")}";
        out.push("function (", token.inner ? write(token.inner) + token.end : token.text + ")", "{", body, ".bind(this)");
        i = end - 1;
      } else if (token.text === "for" && next === "(") {
        // `continue` needs its label on the loop itself, so the scope goes before that.
        var first = i;
        while (isLabel(tokens, first - 2)) first -= 2;
        out.splice(starts[first], 0, loopScope(tokens[i + 1]));
        out.push("for");
      } else if (token.text === "switch" && textAt(tokens, i + 2) === "{") {
        out.push(scope(tokens[i + 2].inner, []), "switch");
      } else if (token.inner) {
        prefix = token.text === "{" && !isFunctionBody(tokens, i) ? scope(token.inner, []) : "";
        out.push(prefix && "{" + prefix, token.text, write(token.inner), token.end, prefix && "}");
      } else {
        out.push(declares(tokens, i) ? "var" : token.text);
      }
    }
    return out.join("");
  }

  // Strings are UTF-16 to scripts, and Duktape keeps the node's UTF-8 as whole code points.
  source = new TextDecoder().decode(Uint8Array.allocPlain(source));
  return write(read({}, "").inner);
});
