// SPDX-License-Identifier: Apache-2.0

// Starts the programs of a test on loopback: servers, consoles and shells. `run` sets the variables.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, openSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

/** @import { ChildProcess } from 'node:child_process' */

export const out = process.env['BROWSER_OUT'] ?? assert.fail('start the tests with internal/test/browser/run');
const paddock = join(out, 'paddock');
const apache = fileURLToPath(new URL('../../../interop/apache/server', import.meta.url));

/** How long a test waits for anything, in ms. It allows for a busy machine. */
export const patience = 60_000;

/**
 * Repeats a check until it no longer throws, and returns its result.
 * @template T
 * @param {() => T | Promise<T>} check
 */
export async function eventually(check) {
  for (const end = Date.now() + patience; ; await sleep(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

/** @type {Set<ChildProcess>} */
const running = new Set();

export function stopAll() {
  for (const child of running) child.kill('SIGKILL');
}
process.on('exit', stopAll);
process.on('SIGTERM', () => process.exit(1));

/**
 * @template {ChildProcess} Child
 * @param {Child} child
 */
function own(child) {
  running.add(child);
  child.on('exit', () => running.delete(child));
  return child;
}

/** @param {ChildProcess} child */
async function stop(child) {
  if (child.kill()) await once(child, 'exit');
}

// These ports are below those that the system gives to clients, so one that is free stays free.
let lastPort = 28400;

/** @returns {Promise<number>} */
export function freePort() {
  const port = ++lastPort;
  return new Promise((resolve) => {
    const probe = createServer().on('error', () => resolve(freePort()));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(port)));
  });
}

/**
 * Runs a command of paddock to its end, and returns its output.
 * @param {string[]} args
 * @returns {Promise<Buffer>}
 */
export function command(args, input = '') {
  return new Promise((resolve, reject) => {
    execFile(paddock, args, { encoding: 'buffer', maxBuffer: Infinity }, (error, stdout) => (error ? reject(error) : resolve(stdout)))
      .stdin?.on('error', () => undefined).end(input); // a command need not read its input
  });
}

/**
 * Runs a command of the shell, and waits until all members have applied its writes. The console may be connected to any of them.
 * @param {string} address
 * @param {string[]} args
 */
export async function shell(address, args, input = '') {
  const output = await command(['cli', '-server', address, ...args], input);
  await settle(address);
  return output;
}

/** @param {string} address */
async function settle(address) {
  const zxids = () => Promise.all(address.split(',').map(async (member) => {
    const socket = connect(Number(member.split(':')[1]), '127.0.0.1');
    socket.write('srvr');
    return BigInt(/^Zxid: (\w+)/m.exec(await readAll(socket))?.[1] ?? assert.fail(`${member} does not serve`));
  }));
  const before = await eventually(zxids);
  await eventually(async () => assert.ok((await zxids()).every((now) => before.every((then) => now >= then))));
}

export class Server {
  /** @type {ChildProcess | undefined} */
  #process;

  /**
   * @param {'paddock' | 'apache'} kind
   * @param {number} port
   * @param {string[]} settings
   */
  constructor(kind, port, settings, id = 1, adminPort = 0) {
    this.kind = kind;
    this.admin = `127.0.0.1:${adminPort}`;
    this.address = `127.0.0.1:${port}`;
    this.dir = mkdtempSync(join(out, `${kind}-`));
    this.config = join(this.dir, 'zoo.cfg');
    mkdirSync(join(this.dir, 'data'));
    writeFileSync(join(this.dir, 'data/myid'), `${id}\n`);
    const admin = adminPort ? [`admin.serverPort=${adminPort}`, 'admin.control.enabled=true'] : ['admin.enableServer=false'];
    writeFileSync(this.config, [`dataDir=${this.dir}/data`, 'tickTime=2000', ...admin, ...settings, ''].join('\n'));
  }

  start() {
    const log = openSync(join(this.dir, 'log'), 'a');
    const [program, args] = this.kind === 'apache' ? [apache, [this.config]] : [paddock, ['server', this.config]];
    this.#process = own(spawn(program, args, { stdio: ['ignore', log, log] }));
  }

  /** @param {string[]} flags For TLS. */
  async ready(...flags) {
    await eventually(() => command(['status', ...flags, this.address]));
  }

  async stop() {
    if (this.#process) await stop(this.#process);
  }
}

/**
 * Starts one server.
 * @param {'paddock' | 'apache'} kind
 * @param {string[]} settings
 */
export async function standalone(kind, ...settings) {
  const port = await freePort();
  const server = new Server(kind, port, [`clientPort=${port}`, 'clientPortAddress=127.0.0.1', ...settings]);
  server.start();
  await server.ready();
  return server;
}

/**
 * Starts three paddocks.
 * @param {string[]} settings
 */
export function ensemble(...settings) {
  return ensembleOf(['participant', 'participant', 'participant'], settings);
}

/**
 * Starts a paddock for each role.
 * @param {('participant' | 'observer')[]} roles
 * @param {string[]} settings
 */
export async function ensembleOf(roles, settings) {
  const ports = await Promise.all(roles.map(() => Promise.all([freePort(), freePort(), freePort(), freePort()])));
  const members = ports.map(([client, quorum, election], i) => `server.${i + 1}=127.0.0.1:${quorum}:${election}:${roles[i]};127.0.0.1:${client}`);
  const servers = ports.map(([client, , , admin], i) => new Server('paddock', client, ['initLimit=10', 'syncLimit=10', ...members, ...settings], i + 1, admin));
  for (const server of servers) server.start();
  for (const server of servers) await server.ready();
  return servers;
}

/**
 * Starts a console, and returns the link that it prints.
 * @param {number} port
 * @param {string[]} flags
 */
export async function startConsole(port, ...flags) {
  const child = own(spawn(paddock, ['console', '--listen', `127.0.0.1:${port}`, ...flags]));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const link = await eventually(() => /^http:\S+(?=\n)/m.exec(output)?.[0] ?? assert.fail(`no link in: ${output}`));
  return { link, stop: () => stop(child) };
}

/**
 * Opens a session that runs these commands of the shell, and keeps its ephemeral znodes until it is closed.
 * @param {string} address
 * @param {string[]} lines
 */
export async function session(address, ...lines) {
  const opened = await openSession(['-server', address], lines);
  await settle(address);
  return opened;
}

/**
 * Is like session with any flags of the shell, but does not wait for the other members.
 * @param {string[]} flags
 * @param {string[]} lines
 */
export async function openSession(flags, lines) {
  const child = own(spawn(paddock, ['cli', ...flags, '--json']));
  const exited = once(child, 'exit');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  child.stdin.on('error', () => undefined).write([...lines, 'whoami', ''].join('\n'));
  await eventually(() => assert.match(output, /"ids"/));
  assert.doesNotMatch(output, /"error"/);
  return {
    /** @param {string} line One more command. */
    async run(line) {
      output = '';
      child.stdin.write(`${line}\nwhoami\n`);
      await eventually(() => assert.match(output, /"ids"/));
    },
    async close() {
      child.stdin.end();
      await exited; // it may have ended with its session
    },
  };
}
