// Applications on etcd's Go client, with its default settings. applications.py describes the commands and the output.
//
//	go-client [CERTIFICATE_DIRECTORY]
//	go-client version
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	ttlSeconds  = 10
	callTimeout = 5 * time.Second
)

var (
	config      etcd.Config
	clients     []*etcd.Client
	lastOpened  *etcd.Client
	connecting  sync.Mutex
	loops       sync.WaitGroup
	finishing   atomic.Bool
	pauseMillis atomic.Int64
	lastValue   atomic.Int64
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func report(name, what string, detail any) {
	fmt.Println(time.Now().UnixMilli(), name, what, detail)
}

func connect(endpoints string) *etcd.Client {
	own := config
	own.Endpoints = strings.Split(endpoints, ",")
	client := must(etcd.New(own))
	connecting.Lock()
	defer connecting.Unlock()
	clients = append(clients, client)
	return client
}

func timed(name string, call func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	begin := time.Now()
	err := call(ctx)
	if err != nil {
		report(name, "failed", err)
	}
	report(name, "took", fmt.Sprintf("%.1f %t", time.Since(begin).Seconds()*1000, err != nil))
}

func repeat(name string, call func(context.Context) error) {
	loops.Go(func() {
		for !finishing.Load() {
			timed(name, call)
			time.Sleep(time.Duration(pauseMillis.Load()) * time.Millisecond)
		}
	})
}

func watch(name, what string, client *etcd.Client, from int64, requiresLeader bool) {
	ctx := client.Ctx()
	if requiresLeader {
		ctx = etcd.WithRequireLeader(ctx)
	}
	defer report(name, "ended", what)
	for response := range client.Watch(ctx, name, etcd.WithRev(from)) {
		for _, event := range response.Events {
			report(name, what, string(event.Kv.Value))
		}
		if err := response.Err(); err != nil && client.Ctx().Err() == nil {
			report(name, "failed", err)
		}
	}
}

func open(name, endpoints string, writers int, requiresLeader bool) {
	client := connect(endpoints)
	lastOpened = client
	session := must(concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds)))
	lock := concurrency.NewMutex(session, "lock/"+name)
	must(0, lock.Lock(client.Ctx()))
	first := must(client.Put(client.Ctx(), name, "0")).Header.Revision
	go watch(name, "event", client, first, requiresLeader)
	go watch(name, "observed", connect(endpoints), first, requiresLeader)
	go func() {
		<-session.Done()
		report(name, "lost", "the session ended")
	}()
	repeat(name, func(ctx context.Context) error {
		response, err := client.Get(ctx, lock.Key())
		if err == nil {
			report(name, "get", response.Count)
		}
		return err
	})
	for i := 0; i < writers; i++ {
		repeat(name, func(ctx context.Context) error {
			value := fmt.Sprint(lastValue.Add(1))
			_, err := client.Put(ctx, name, value)
			if err == nil {
				report(name, "put", value)
			}
			return err
		})
	}
}

func fetch(name, key string, client *etcd.Client) {
	repeat(name, func(ctx context.Context) error {
		response, err := client.Get(ctx, key)
		if err == nil {
			report(name, "fetched", response.Count)
		}
		return err
	})
}

func obey(words []string) {
	switch words[0] {
	case "open":
		open(words[2], words[3], must(strconv.Atoi(words[4])), words[1] == "Go-requiring-leader")
	case "fetch":
		fetch(words[1], words[2], lastOpened)
	case "watch":
		addWatches(words[1])
	case "pause":
		pauseMillis.Store(int64(must(strconv.Atoi(words[1]))))
	case "finish":
		finishing.Store(true)
		loops.Wait()
		finishing.Store(false)
	case "close":
		for _, client := range clients {
			client.Close()
		}
		clients, loaders = nil, nil
	default:
		obeyCrowd(words)
	}
}

func main() {
	switch arguments := os.Args[1:]; {
	case len(arguments) == 1 && arguments[0] == "version":
		fmt.Println(version.Version)
		return
	case len(arguments) == 1:
		in := arguments[0]
		files := transport.TLSInfo{CertFile: in + "/tls.crt", KeyFile: in + "/tls.key", TrustedCAFile: in + "/ca.crt"}
		config.TLS = must(files.ClientConfig())
	}
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		obey(strings.Fields(commands.Text()))
		fmt.Println("done")
	}
}
