// The calls that the case features times. features.py describes the commands. A wrong result ends the process.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	data, own      = "data/", "own/"
	block          = 100 // keys of a transaction, and of a small list
	maxInFlight    = 64
	maxValueBytes  = 1 << 20
	differentTexts = 1000
	leaseSeconds   = 600
	listsPerSecond = 100
)

// A feature is one kind of call. Calls are numbered from 0, across all workers and turns.
type feature struct {
	call   func(worker, number int)
	before func()                // runs before each call, and is not timed
	beside func(context.Context) // runs throughout each turn
}

// A store is a cluster whose prefix data has that many keys, with values of that size.
type store struct {
	*etcd.Client // takes turns among the nodes
	urls         []string
	nodes        []*etcd.Client // a stream stays on one node, so streams are spread over these
	keys, size   int
}

var (
	forever = context.Background()
	timing  feature
	begun   atomic.Int64
	letters = sync.OnceValue(func() string {
		text := make([]byte, maxValueBytes+differentTexts)
		random := rand.New(rand.NewSource(1))
		for i := range text {
			text[i] = byte('a' + random.Intn(26))
		}
		return string(text)
	})
)

func expect[T comparable](what string, actual, expected T) {
	if actual != expected {
		log.Fatalf("%s: %.40v, but expected %.40v", what, fmt.Sprint(actual), fmt.Sprint(expected))
	}
}

func keyOf(prefix string, number int) string {
	return fmt.Sprintf("%s%07d", prefix, number)
}

func valueOf(number, size int) string {
	return letters()[number%differentTexts:][:size]
}

// Writes the keys from first to end in one transaction, and returns its revision.
func (s store) putAll(prefix string, first, end, size int, options ...etcd.OpOption) int64 {
	var puts []etcd.Op
	for i := first; i < end; i++ {
		puts = append(puts, etcd.OpPut(keyOf(prefix, i), valueOf(i, size), options...))
	}
	response := must(s.Txn(forever).Then(puts...).Commit())
	expect("responses", len(response.Responses), end-first)
	return response.Header.Revision
}

// Returns the revisions of the transactions.
func (s store) fill(prefix string, keys, size int, options ...etcd.OpOption) (revisions []int64) {
	step := min(block, maxValueBytes/size)
	for first := 0; first < keys; first += step {
		revisions = append(revisions, s.putAll(prefix, first, min(keys, first+step), size, options...))
	}
	return revisions
}

func (s store) read(prefix string, first, count int, options ...etcd.OpOption) *etcd.GetResponse {
	if count > 1 {
		options = append(options, etcd.WithRange(keyOf(prefix, first+count)))
	}
	response := must(s.Get(forever, keyOf(prefix, first), options...))
	expect("keys", len(response.Kvs), count)
	for i, entry := range response.Kvs {
		if string(entry.Value) != valueOf(first+i, s.size) {
			log.Fatalf("%s has a wrong value", entry.Key)
		}
	}
	return response
}

func (s store) put(size int) feature {
	var last [maxInFlight]int64
	return feature{call: func(worker, number int) {
		revision := must(s.Put(forever, keyOf(own, number%keys), valueOf(number, size))).Header.Revision
		expect("the revision rises", revision > last[worker], true)
		last[worker] = revision
	}}
}

func (s store) get(keys int) feature {
	return feature{call: func(_, _ int) { s.read(data, rand.Intn(keys), 1) }}
}

func (s store) list(count int) feature {
	return feature{call: func(_, _ int) { s.read(data, 0, count) }}
}

// The lists have a fixed rate, so that faster ones take nothing more from the gets.
func (s store) getBesideLists(hot int) feature {
	gets, first := s.get(hot), hot
	gets.beside = func(turn context.Context) {
		ticks := time.NewTicker(time.Second / listsPerSecond)
		defer ticks.Stop()
		for ; turn.Err() == nil; <-ticks.C {
			s.read(data, first, block)
			if first += block; first == s.keys {
				first = hot
			}
		}
	}
	return gets
}

// Writes 10,000 keys five times, and reads at any revision since the first time.
func (s store) readPast(count int) feature {
	const blocks, versions = 100, 5
	var revisions []int64
	for range versions {
		revisions = append(revisions, s.fill(own, blocks*block, s.size)...)
	}
	return feature{call: func(_, _ int) {
		at, which := blocks+rand.Intn(len(revisions)-blocks), rand.Intn(blocks)
		for _, entry := range s.read(own, which*block, count, etcd.WithRev(revisions[at])).Kvs {
			expect("the revision", entry.ModRevision, revisions[at-(at-which)%blocks])
		}
	}}
}

// Reads at any of 200 revisions. Since then, the keys were overwritten once, and 250,000 others came and went.
func (s store) readFarPast(count int) feature {
	const prefix, rounds = own + "m/", 2500
	written := s.putAll(prefix, 0, count, s.size)
	var revisions []int64
	for i := range 200 {
		revisions = append(revisions, s.putAll(own, i, i+1, 0))
	}
	for round := range rounds {
		others := own + []string{"a/", "z/"}[round%2]
		s.putAll(others, round*block, (round+1)*block, 0)
		must(s.Delete(forever, others, etcd.WithPrefix()))
		if round == rounds/2 {
			s.putAll(prefix, 0, count, s.size)
		}
	}
	return feature{call: func(_, _ int) {
		for _, entry := range s.read(prefix, 0, count, etcd.WithRev(revisions[rand.Intn(len(revisions))])).Kvs {
			expect("the revision", entry.ModRevision, written)
		}
	}}
}

func (s store) putIf(key string, revision int64, value string) int64 {
	isUnchanged := etcd.Compare(etcd.ModRevision(key), "=", revision)
	response := must(s.Txn(forever).If(isUnchanged).Then(etcd.OpPut(key, value)).Else(etcd.OpGet(key)).Commit())
	expect("the condition holds", response.Succeeded, true)
	return response.Header.Revision
}

func (s store) update(size int) feature {
	var last [maxInFlight]int64
	return feature{call: func(worker, number int) {
		last[worker] = s.putIf(keyOf(own, worker), last[worker], valueOf(number, size))
	}}
}

func (s store) create(size int) feature {
	return feature{call: func(_, number int) { s.putIf(keyOf(own, number), 0, valueOf(number, size)) }}
}

func (s store) transact(count int) feature {
	return feature{call: func(worker, _ int) { s.putAll(own, worker*count, (worker+1)*count, s.size) }}
}

func (s store) deletePrefix(count int) feature {
	return feature{
		before: func() { s.fill(own, count, s.size) },
		call: func(_, _ int) {
			expect("deleted keys", must(s.Delete(forever, own, etcd.WithPrefix())).Deleted, int64(count))
		},
	}
}

func (s store) useLease(count int) feature {
	return feature{call: func(_, _ int) {
		lease := must(s.Grant(forever, leaseSeconds)).ID
		s.fill(own, count, s.size, etcd.WithLease(lease))
		must(s.Revoke(forever, lease))
		expect("keys left", must(s.Get(forever, own, etcd.WithPrefix(), etcd.WithCountOnly())).Count, 0)
	}}
}

func (s store) renew(count int) feature {
	var leases []etcd.LeaseID
	for range count {
		leases = append(leases, must(s.Grant(forever, leaseSeconds)).ID)
	}
	return feature{call: func(_, number int) {
		expect("the TTL", must(s.KeepAliveOnce(forever, leases[number%count])).TTL, leaseSeconds)
	}}
}

// A waiter watches on one node, so the contenders are spread over the nodes.
func (s store) lock(contenders int) feature {
	var locks []*concurrency.Mutex
	for i := range contenders {
		client := s.node(i)
		if contenders == 1 {
			client = s.Client
		}
		locks = append(locks, concurrency.NewMutex(must(concurrency.NewSession(client)), own+"lock"))
	}
	var token atomic.Int64
	return feature{call: func(worker, _ int) {
		lock := locks[worker]
		must(0, lock.Lock(forever))
		revision := must(s.Get(forever, lock.Key())).Kvs[0].CreateRevision
		expect("the holders follow each other", token.Swap(revision) < revision, true)
		must(0, lock.Unlock(forever))
	}}
}

func (s store) node(number int) *etcd.Client {
	return s.nodes[number%len(s.nodes)]
}

func (s store) openWatches(ctx context.Context, count int) (watches []etcd.WatchChan) {
	for i := range count {
		watch := s.node(i).Watch(ctx, own, etcd.WithCreatedNotify())
		expect("the watch is created", (<-watch).Created, true)
		watches = append(watches, watch)
	}
	return watches
}

func (s store) notify(count int) feature {
	watches := s.openWatches(forever, count)
	return feature{call: func(_, number int) {
		revision := must(s.Put(forever, own, valueOf(number, s.size))).Header.Revision
		for _, watch := range watches {
			events := (<-watch).Events
			expect("events", len(events), 1)
			expect("the revision", events[0].Kv.ModRevision, revision)
		}
	}}
}

func (s store) watch(count int) feature {
	return feature{call: func(_, _ int) {
		ctx, cancel := context.WithCancel(forever)
		defer cancel()
		s.openWatches(ctx, count)
	}}
}

func (s store) replay(count int) feature {
	first := s.fill(own, count, s.size)[0]
	return feature{call: func(_, number int) {
		ctx, cancel := context.WithCancel(forever)
		defer cancel()
		watch, events := s.node(number).Watch(ctx, own, etcd.WithPrefix(), etcd.WithRev(first)), 0
		for response := range watch {
			if events += len(response.Events); events >= count {
				break
			}
		}
		expect("events", events, count)
	}}
}

// Responses are only searched, because Go's JSON parser would take longer than either server.
func (s store) post(node int, path, body string, response *bytes.Buffer) (keys int) {
	reply := must(http.Post(s.urls[node%len(s.urls)]+path, "application/json", strings.NewReader(body)))
	defer reply.Body.Close()
	response.Reset()
	must(response.ReadFrom(reply.Body))
	expect("the status", reply.StatusCode, http.StatusOK)
	keys = bytes.Count(response.Bytes(), []byte(`"key":`))
	expect("the values are there", response.Len() > keys*s.size, true)
	return keys
}

func (s store) readV3(count int) feature {
	encode := func(number int) string { return base64.StdEncoding.EncodeToString([]byte(keyOf(data, number))) }
	body := fmt.Sprintf(`{"key":%q,"range_end":%q}`, encode(0), encode(count))
	if count == 1 {
		body = fmt.Sprintf(`{"key":%q}`, encode(0))
	}
	var response bytes.Buffer
	return feature{call: func(_, number int) { expect("keys", s.post(number, "/v3/kv/range", body, &response), count) }}
}

func (s store) readV1(count int) feature {
	var response bytes.Buffer
	if count == 1 {
		body := fmt.Sprintf(`{"key":%q}`, keyOf(data, 0))
		return feature{call: func(_, number int) { expect("keys", s.post(number, "/v1/get", body, &response), 1) }}
	}
	return feature{call: func(_, number int) {
		var token []byte
		keys := 0
		for hasMore := true; hasMore; {
			body := fmt.Sprintf(`{"prefix":%q,"page_size":1000,"page_token":"%s"}`, data, token)
			keys += s.post(number, "/v1/list", body, &response)
			_, token, hasMore = bytes.Cut(response.Bytes(), []byte(`"next_page_token":"`))
			token, _, _ = bytes.Cut(token, []byte(`"`))
		}
		expect("keys", keys, count)
	}}
}

// Each call has a connection of its own. Go resumes no TLS session by default.
func (s store) handshake(int) feature {
	fresh := config
	fresh.Endpoints, fresh.TLS = s.urls, config.TLS.Clone()
	fresh.TLS.CurvePreferences = []tls.CurveID{tls.X25519}
	return feature{call: func(_, _ int) {
		client := must(etcd.New(fresh))
		defer client.Close()
		expect("keys", must(client.Get(forever, own)).Count, 0)
	}}
}

func (s store) logIn(int) feature {
	return feature{call: func(_, _ int) {
		expect("there is a token", must(s.Authenticate(forever, config.Username, config.Password)).Token != "", true)
	}}
}

// Does nothing more once the context has ended.
func (s store) readSnapshot(ctx context.Context) {
	var size int64
	stream, err := s.Snapshot(ctx)
	if err == nil {
		defer stream.Close()
		size, err = io.Copy(io.Discard, stream)
	}
	if ctx.Err() == nil {
		expect("the snapshot has all values", must(size, err) > int64(s.keys*s.size), true)
	}
}

func (s store) putBesideSnapshots(size int) feature {
	puts := s.put(size)
	puts.beside = func(turn context.Context) {
		for turn.Err() == nil {
			s.readSnapshot(turn)
		}
	}
	return puts
}

var features = map[string]func(store, int) feature{
	"put": store.put, "get": store.get, "list": store.list, "get-beside-lists": store.getBesideLists,
	"past": store.readPast, "update": store.update, "create": store.create, "transact": store.transact,
	"delete": store.deletePrefix, "lease": store.useLease, "renew": store.renew, "lock": store.lock,
	"notify": store.notify, "watch": store.watch, "replay": store.replay, "v1": store.readV1, "v3": store.readV3,
	"login": store.logIn, "handshake": store.handshake, "put-beside-snapshots": store.putBesideSnapshots,
	"far-past": store.readFarPast,
}

// Each worker makes at least one call, unless the limit on calls is reached.
func timeCalls(inFlight int, duration time.Duration, limit int) {
	turn, end := context.WithCancel(forever)
	var workers, beside sync.WaitGroup
	if timing.beside != nil {
		beside.Go(func() { timing.beside(turn) })
	}
	begin, took := time.Now(), make([][]float64, inFlight)
	for worker := range inFlight {
		workers.Go(func() {
			for len(took[worker]) == 0 || time.Since(begin) < duration {
				number := int(begun.Add(1)) - 1
				if limit > 0 && number >= limit {
					return
				}
				if timing.before != nil {
					timing.before()
				}
				sent := time.Now()
				timing.call(worker, number)
				took[worker] = append(took[worker], time.Since(sent).Seconds())
			}
		})
	}
	workers.Wait()
	end()
	beside.Wait()
	all, busy := slices.Concat(took...), 0.0
	for _, seconds := range all {
		busy += seconds
	}
	slices.Sort(all)
	report("features", "rate", float64(len(all)*inFlight)/busy)
	report("features", "p99", all[len(all)*99/100]*1000)
}

func openStore(endpoints, keys, size string) store {
	s := store{Client: connect(endpoints), urls: strings.Split(endpoints, ","), keys: number(keys), size: number(size)}
	for _, url := range s.urls {
		s.nodes = append(s.nodes, connect(url))
	}
	return s
}

func obeyFeatures(words []string) {
	switch words[0] {
	case "user":
		config.Username, config.Password = words[1], words[2]
	case "fill":
		s := openStore(words[1], words[2], words[3])
		s.fill(data, s.keys, s.size)
	case "prepare":
		timing = features[words[2]](openStore(words[1], words[4], words[5]), number(words[3]))
	case "time":
		seconds := must(strconv.ParseFloat(words[2], 64))
		timeCalls(number(words[1]), time.Duration(seconds*float64(time.Second)), number(words[3]))
	default:
		log.Fatal("no such command: ", words[0])
	}
}
