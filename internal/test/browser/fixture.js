// SPDX-License-Identifier: Apache-2.0

// The znodes that the tests look at: what people keep in ZooKeeper, and what breaks consoles.

import { createHash } from 'node:crypto';
import { deflateSync, gzipSync } from 'node:zlib';
import { session, shell } from './servers.js';

/** @typedef {Record<string, string | Buffer | null>} Znodes Data by path. */

export const config = `{
  "service": "checkout",
  "greeting": "欢迎光临",
  "database": {
    "primary": "db1.example.com:5432",
    "replicas": ["db2.example.com:5432", "db3.example.com:5432"],
    "poolSize": 32,
    "readOnly": false
  },
  "limits": { "requestsPerSecond": 1500, "timeoutMs": 250 },
  "maintenance": null
}`;

export const provider = 'dubbo://10.0.4.17:20880/com.example.OrderService?anyhost=true&application=订单&dubbo=2.0.2&' +
  'interface=com.example.OrderService&methods=cancel,create,find,list,refund&pid=4711&side=provider&timestamp=1767225600000';
export const providerPath = `/dubbo/com.example.OrderService/providers/${encodeURIComponent(provider)}`;
export const markup = '<img src=x onerror=alert(1)> #?&%41';
export const chineseInGBK = Buffer.from('d6d0cec4c5e4d6c3', 'hex'); // 中文配置
export const crowd = 100_000;

/**
 * Writes znodes, and their missing parents.
 * @param {string} address
 * @param {Znodes} znodes
 */
export async function put(address, znodes) {
  /** @type {Map<string, Znodes[string]>} */
  const all = new Map();
  for (const [path, data] of Object.entries(znodes)) {
    for (let end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1)) {
      if (!all.has(path.slice(0, end))) all.set(path.slice(0, end), null);
    }
    all.set(path, data);
  }
  const acl = [{ scheme: 'world', id: 'anyone', perms: 'cdrwa' }];
  const list = [...all].map(([path, data]) => ({ path, acl, dataBase64: data === null ? undefined : Buffer.from(data).toString('base64') }));
  await shell(address, ['import', '--keep', '-'], JSON.stringify({ format: 1, root: '/', znodes: [{ path: '/', acl }, ...list] }));
}

/**
 * @param {number} n
 * @param {(i: number) => [string, string]} entry
 */
function many(n, entry) {
  return Object.fromEntries(Array.from({ length: n }, (_, i) => entry(i)));
}

/** @param {string} address */
export async function populate(address) {
  await put(address, {
    '/app/config': config,
    '/app/features/new-basket': 'on',
    '/app/features/gift-cards': 'off',
    '/app/routes.xml': '<routes><route path="/pay" to="payments"/><!-- since May --><route path="/" to="shop"/></routes>',
    '/app/配置/数据库': '主库=上海',
    '/data/binary': Buffer.from('ff000000045042554600010280fe', 'hex'),
    '/data/empty': '',
    '/data/gbk': chineseInGBK,
    '/data/gzip': gzipSync('{"packed":"with gzip"}'),
    '/data/null': null,
    '/data/zlib': deflateSync('{"packed":"with zlib"}'),
    [`/data/${markup}`]: '<script>alert(2)</script>',
    [providerPath]: '10.0.4.17',
    '/vault/after': 'open',
    ...many(3, (i) => [`/kafka/brokers/ids/${i}`, `{"host":"kafka${i}.example.com","port":9092}`]),
    ...many(60, (i) => [`/kafka/brokers/topics/orders/partitions/${i}/state`, `{"leader":${i % 3},"isr":[0,1,2],"leader_epoch":4}`]),
    ...many(4, (i) => [`/solr/collections/products-${i}/state.json`, JSON.stringify({ shards: 'x'.repeat(3000) })]),
  });
  const digest = createHash('sha1').update('alice:secret').digest('base64');
  await shell(address, ['create', '/vault/account', 'swordfish', `digest:alice:${digest}:cdrwa`]);
}

/**
 * Writes a parent with very many children.
 * @param {string} address
 */
export function populateCrowd(address) {
  return put(address, many(crowd, (i) => [`/crowd/item-${String(i).padStart(6, '0')}`, '']));
}

/**
 * Joins a lock or an election with a session of its own.
 * @param {string} address
 * @param {string} prefix The path of its znode, without the sequence number.
 * @param {string} name
 */
export function contend(address, prefix, name) {
  return session(address, `create -e -s ${prefix} ${name}`);
}
