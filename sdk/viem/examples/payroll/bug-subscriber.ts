// It books each block that its subscription names, and so misses those that came while it was not connected.
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { employees } from "./chain.ts";
import { pay } from "./payments.ts";

const booked: number[] = [];

function book(head: number) {
  booked.push(head);
}

async function subscribe() {
  for (;;) {
    const socket = new WebSocket(String(process.env.WS_URL));
    socket.onopen = () => socket.send('{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}');
    socket.onmessage = ({ data }) => {
      const { params } = JSON.parse(data);
      if (params) book(Number(params.result.number));
    };
    await once(socket, "close").catch(console.log);
    await setTimeout(1_000);
  }
}

void subscribe();
for (const index of employees.keys()) await pay(index, index);
const isWhole = booked.every((number, index) => index === 0 || number - 1 === booked[index - 1]);
if (!isWhole) console.log("the books lack a block, or have one twice");
process.exit(isWhole ? 0 : 1);
