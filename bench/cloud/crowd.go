// Many clients at once: an open-loop load, lease holders and newcomers. crowd.py describes the commands.
package main

import (
	"context"
	"fmt"
	"math/rand"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	keys       = 1000
	maxSeconds = 600
	tick       = 2 * time.Millisecond
	retryPause = 2 * time.Second // after which a node without room ends a stream
)

type load struct {
	perSecond float64
	deadline  time.Duration
	attempts  int
}

// The calls of the load, by the second in which they began.
type tally struct {
	begin           time.Time
	offered, served [maxSeconds]atomic.Int64
}

var (
	loaders []*etcd.Client
	offer   atomic.Pointer[load]
	counts  *tally
	value   = strings.Repeat("v", 256)
)

func number(word string) int {
	return must(strconv.Atoi(word))
}

// Each client gets one of the endpoints, in turn.
func endpoint(endpoints string, client int) string {
	all := strings.Split(endpoints, ",")
	return all[client%len(all)]
}

func putOrGet(ctx context.Context, client *etcd.Client) (err error) {
	key := fmt.Sprint("load/", rand.Intn(keys))
	if rand.Intn(2) == 0 {
		_, err = client.Put(ctx, key, value)
	} else {
		_, err = client.Get(ctx, key)
	}
	return err
}

func succeeds(client *etcd.Client, deadline time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	return putOrGet(ctx, client) == nil
}

func call(client *etcd.Client, how *load) {
	second := min(int(time.Since(counts.begin).Seconds()), maxSeconds-1)
	counts.offered[second].Add(1)
	for attempt := 0; attempt < how.attempts; attempt++ {
		if succeeds(client, how.deadline) {
			counts.served[second].Add(1)
			return
		}
	}
}

func offerCalls() {
	due, next, last := 0.0, 0, time.Now()
	for !finishing.Load() {
		time.Sleep(tick)
		how, now := offer.Load(), time.Now()
		due, last = due+how.perSecond*now.Sub(last).Seconds(), now
		for ; due >= 1; due, next = due-1, next+1 {
			client := loaders[next%len(loaders)]
			loops.Go(func() { call(client, how) })
		}
	}
}

func pace(client *etcd.Client, perSecond int) {
	put := func(ctx context.Context) error {
		_, err := client.Put(ctx, fmt.Sprint("load/", rand.Intn(keys)), value)
		return err
	}
	for due := time.Now(); !finishing.Load(); due = due.Add(time.Second / time.Duration(perSecond)) {
		time.Sleep(time.Until(due))
		loops.Go(func() { timed("crowd", put) })
	}
}

func saturate(inFlight int) {
	for i := range inFlight {
		loops.Go(func() {
			for !finishing.Load() {
				call(loaders[i%len(loaders)], &load{deadline: callTimeout, attempts: 1})
			}
		})
	}
}

func hold(client *etcd.Client) {
	renewals := must(client.KeepAlive(client.Ctx(), must(client.Grant(client.Ctx(), ttlSeconds)).ID))
	<-renewals
	go func() {
		renewed := time.Now()
		for range renewals {
			renewed = time.Now()
		}
		// This goroutine may see a renewal a little later than the library.
		if time.Since(renewed) > ttlSeconds*time.Second-100*time.Millisecond {
			report("crowd", "lost", "Go: UNCONFIRMED")
		} else {
			report("crowd", "lost", "Go: GONE")
		}
	}()
}

// Runs the jobs numbered from 0, a few at a time.
func runAll(count int, job func(int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range 32 {
		workers.Go(func() {
			for i := int(next.Add(1)); i <= count; i = int(next.Add(1)) {
				job(i - 1)
			}
		})
	}
	workers.Wait()
}

// All clients stop at the first failure, because each could take a whole timeout.
func get(client *etcd.Client, times int, hasFailed *atomic.Bool) {
	for i := 0; i < times && !hasFailed.Load(); i++ {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		_, err := client.Get(ctx, "load/")
		cancel()
		if err != nil {
			report("crowd", "failed", err)
			hasFailed.Store(true)
		}
	}
}

// Reports "watching" once each watch has been created, and "admitted" if it was too quick for a retry.
func openStream(client *etcd.Client, id string, watches int) {
	// Each watcher has a stream of its own.
	stream, begin := etcd.NewWatcher(client), time.Now()
	for range watches {
		responses := stream.Watch(client.Ctx(), "quiet", etcd.WithCreatedNotify())
		if first := <-responses; !first.Created || first.Err() != nil {
			report("crowd", "refused", first.Err())
			return
		}
		go func() {
			end := "ended"
			for response := range responses {
				for _, event := range response.Events {
					report("crowd", fmt.Sprint("event-", len(event.Kv.Value)), id)
				}
				if response.CompactRevision != 0 {
					end = "compacted"
				}
			}
			report("crowd", end, id)
		}()
	}
	report("crowd", "watching", id)
	if time.Since(begin) < retryPause {
		report("crowd", "admitted", id)
	}
}

func arrive(endpoint string) {
	client := connect(endpoint)
	for !finishing.Load() {
		if succeeds(client, callTimeout) {
			report("crowd", "in", endpoint)
			return
		}
	}
}

func arriveByHTTP(endpoint string) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	response, err := client.Post(endpoint+"/v3/kv/range", "application/json", strings.NewReader(`{"key":"eA=="}`))
	if err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK {
		report("crowd", "in", endpoint)
	}
}

func obeyCrowd(words []string) {
	// The client would log each failed call.
	config.Logger = zap.NewNop()
	// The load shares the machine with the nodes.
	debug.SetGCPercent(400)
	switch words[0] {
	case "connect":
		for i := range number(words[2]) {
			loaders = append(loaders, connect(endpoint(words[1], i)))
			must(loaders[i].Get(context.Background(), "load/"))
		}
	case "hold":
		endpoints := words[2:]
		runAll(number(words[1]), func(i int) { hold(connect(endpoints[i%len(endpoints)])) })
	case "get":
		var hasFailed atomic.Bool
		runAll(len(loaders), func(i int) { get(loaders[i], number(words[1]), &hasFailed) })
	case "watch-quietly":
		for i := range len(loaders) * number(words[1]) {
			go openStream(loaders[i%len(loaders)], fmt.Sprint(i), number(words[2]))
			time.Sleep(time.Millisecond)
		}
	case "quiet":
		for _, endpoint := range strings.Split(words[1], ",") {
			client := connect(endpoint)
			repeat("crowd", func(ctx context.Context) error { return putOrGet(ctx, client) })
		}
	case "begin":
		counts = &tally{begin: time.Now()}
		offer.Store(&load{})
		loops.Go(offerCalls)
	case "offer":
		offer.Store(&load{float64(number(words[1])), time.Duration(number(words[2])) * time.Second, number(words[3])})
	case "pace":
		client := connect(words[1])
		must(client.Get(context.Background(), "load/"))
		loops.Go(func() { pace(client, number(words[2])) })
	case "saturate":
		saturate(number(words[1]))
	case "arrive":
		for i := range number(words[2]) {
			loops.Go(func() { arrive(endpoint(words[1], i)) })
		}
	case "arrive-by-http":
		for range number(words[2]) {
			loops.Go(func() { arriveByHTTP(words[1]) })
		}
	case "count":
		for second := range number(words[1]) {
			report("crowd", "calls", fmt.Sprint(second, counts.offered[second].Load(), counts.served[second].Load()))
		}
	default:
		obeyFeatures(words)
	}
}
