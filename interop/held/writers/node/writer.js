// SPDX-License-Identifier: Apache-2.0

// A writer with node-zookeeper-client: `node writer.js ADDRESS PATH TIMEOUT_MS`. See held_test.go.

"use strict";

const readline = require("node:readline");
const { promisify } = require("node:util");
const zookeeper = require("node-zookeeper-client");

const [address, path, timeoutMs] = process.argv.slice(2);
const client = zookeeper.createClient(address, { sessionTimeout: Number(timeoutMs) });
const setData = promisify(client.setData).bind(client);

async function write() {
  client.on("state", (state) => console.log(`the state is ${state}`));
  console.log("ready");
  const results = [];
  for await (const line of readline.createInterface({ input: process.stdin })) {
    for (let i = 0; i < Number(line); i++) {
      results.push(setData(path, Buffer.alloc(0), results.length));
    }
  }
  const stats = await Promise.all(results);
  const wrong = stats.findIndex((stat, i) => stat.version !== i + 1);
  console.log(wrong < 0 ? `done ${stats.length}` : `answer ${wrong + 1} has another version`);
  client.close();
}

client.once("connected", () => setImmediate(write));
client.connect();
