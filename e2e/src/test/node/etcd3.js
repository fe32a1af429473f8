// A program for etcd3, etcd's client for Node: prints what it sees. NodeIT runs it on two clusters.
//
//   node etcd3.js HOST:PORT...
'use strict';
const { once } = require('events');
const { Etcd3 } = require('etcd3');

const client = new Etcd3({ hosts: process.argv.slice(2).map((each) => `http://${each}`) });
const say = (...words) => console.log(...words);

async function keys() {
  await client.put('node/a').value('1');
  await client.put('node/b').value('2');
  say('get', await client.get('node/a').string(), await client.get('node/absent'));
  say('all', await client.getAll().prefix('node/').sort('Key', 'Descend').strings());
  say('count', await client.getAll().prefix('node/').count());
  say('deleted', (await client.delete().prefix('node/')).deleted);
}

async function transactions() {
  const create = () =>
    client
      .if('txn/node', 'Version', '==', 0)
      .then(client.put('txn/node').value('first'))
      .else(client.get('txn/node'))
      .commit();
  say('created', (await create()).succeeded);
  const again = await create();
  say('again', again.succeeded, again.responses[0].response_range.kvs[0].value.toString());

  await client.put('counter').value(0);
  const add = () =>
    client.stm({ retries: 100 }).transact(async (tx) => {
      const value = Number(await tx.get('counter').string());
      await tx.put('counter').value(value + 1);
    });
  await Promise.all([add(), add(), add(), add(), add()]);
  say('counter', await client.get('counter').string());
}

async function leases() {
  const lease = client.lease(6);
  await lease.put('leased').value('1');
  for (let i = 0; i < 4; i++) {
    await once(lease, 'keepaliveSucceeded');
  }
  say('kept alive', await client.get('leased').string());
  await lease.revoke();
  say('revoked', await client.get('leased').string());
}

async function watches() {
  const watcher = await client.watch().prefix('watched/').withPreviousKV().create();
  const seen = [];
  const end = new Promise((resolve) => {
    watcher.on('put', (kv, before) => {
      seen.push(`put ${kv.key}=${kv.value} before ${before && before.value}`);
    });
    watcher.on('delete', (kv) => {
      seen.push(`delete ${kv.key}`);
      resolve();
    });
  });
  await client.put('watched/a').value('1');
  await client.put('watched/a').value('2');
  await client.put('elsewhere').value('3');
  await client.delete().key('watched/a');
  await end;
  say('watch', seen);
  await watcher.cancel();
}

async function locks() {
  const holder = client.lock('lock');
  await holder.acquire();
  const refused = await client.lock('lock').acquire().then(() => 'got it', (error) => error.name);
  say('a second holder', refused);
  await holder.release();
  say('after its release', await client.lock('lock').do(() => 'got it'));
}

async function elections() {
  const election = client.election('chief', 30);
  const first = election.campaign('first');
  await first.wait();
  const observer = await election.observe();
  say('leader', observer.leader());
  const second = election.campaign('second');
  const change = once(observer, 'change');
  // wait() misses an election that has already happened.
  await Promise.all([second.wait(), first.resign()]);
  if (observer.leader() !== 'second') {
    await change;
  }
  say('leader', await election.leader());
  await observer.cancel();
  await second.resign();
}

async function main() {
  for (const part of [keys, transactions, leases, watches, locks, elections]) {
    await part();
  }
  client.close();
  // A timer of each revoked lease would keep the process alive for the lease's TTL.
  process.exit(0);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
