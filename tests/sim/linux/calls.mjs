// What Node.js does on Linux. test_linux.py runs this inside the simulator and outside.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import dgram from "node:dgram";
import dns from "node:dns/promises";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import net from "node:net";
import os from "node:os";
import { text } from "node:stream/consumers";
import test from "node:test";
import { Worker } from "node:worker_threads";

process.chdir(os.tmpdir());

async function listening(t, server, options = {}) {
    await once(server.listen({ host: "127.0.0.1", port: 0, ...options }), "listening");
    t.after(() => server.close());
    return server.address().port;
}

test("a folder is copied with its times", async () => {
    fs.mkdirSync("from/below", { recursive: true });
    fs.writeFileSync("from/below/file", "x".repeat(300_000));
    fs.utimesSync("from/below/file", 1, 2);
    await fs.promises.cp("from", "to", { recursive: true, preserveTimestamps: true });
    const { size, mtimeMs } = fs.statSync("to/below/file");
    assert.deepEqual([size, mtimeMs], [300_000, 2000]);
});

test("a watcher sees a new file", async (t) => {
    const watcher = fs.watch(fs.mkdirSync("watched", { recursive: true }));
    t.after(() => watcher.close());
    fs.writeFile("watched/new", "", () => {});
    assert.deepEqual(await once(watcher, "change"), ["rename", "new"]);
});

test("the machine has a loopback", async () => {
    assert.equal(os.networkInterfaces().lo[0].address, "127.0.0.1");
    assert.equal((await dns.lookup("localhost", 4)).address, "127.0.0.1");
});

test("more requests than the backlog are answered", async (t) => {
    const port = await listening(t, http.createServer((request, answer) => answer.end(request.url)), { backlog: 2 });
    const paths = [..."abcdefgh"].map((letter) => `/${letter}`);
    const ask = async (path) => (await fetch(`http://localhost:${port}${path}`)).text();
    assert.deepEqual(await Promise.all(paths.map(ask)), paths);
});

test("a server answers after the client has ended", async (t) => {
    const answer = (socket) => socket.resume().on("end", () => socket.end("bye"));
    const port = await listening(t, net.createServer({ allowHalfOpen: true }, answer));
    assert.equal(await text(net.connect(port, "127.0.0.1").end("hello")), "bye");
});

test("a reset is an error", async (t) => {
    const port = await listening(t, net.createServer((socket) => socket.on("data", () => socket.resetAndDestroy())));
    const client = net.connect(port, "127.0.0.1");
    client.write("?");
    await assert.rejects(text(client), { code: "ECONNRESET" });
});

test("datagrams keep their order", async (t) => {
    const socket = dgram.createSocket("udp4"), got = [];
    t.after(() => socket.close());
    await once(socket.bind(0, "127.0.0.1"), "listening");
    socket.on("message", (message) => got.push(String(message)) === 3 && socket.emit("all"));
    for (const letter of "abc") socket.send(letter, socket.address().port, "127.0.0.1");
    await once(socket, "all");
    assert.deepEqual(got, [..."abc"]);
});

test("a worker shares memory", async () => {
    const shared = new Int32Array(new SharedArrayBuffer(4));
    const script = "const data = require('node:worker_threads').workerData; Atomics.wait(data, 0, 0); data[0]++";
    const worker = new Worker(script, { eval: true, workerData: shared });
    await once(worker, "online");
    Atomics.store(shared, 0, 1);
    Atomics.notify(shared, 0);
    assert.deepEqual([await once(worker, "exit"), shared[0]], [[0], 2]);
});

test("children end by a signal, or are missing", async () => {
    assert.deepEqual(await once(spawn("sleep", ["1000"], { timeout: 10 }), "exit"), [null, "SIGTERM"]);
    assert.throws(() => execFileSync("no-such-program"), { code: "ENOENT" });
});
