// Watches that report how their streams end. The command is `watch JSON`, with the fields of a watchSpec.
//
//	created N, event N VALUE    watch number N was created; it delivered a value
//	broke WHY                   a stream has ended
//	ended N WHY                 watch number N has ended for good
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// The watches of one name share a client and a stream. They are numbered from First.
type watchSpec struct {
	Name, Endpoints, Password    string
	Key, End                     string
	EndPadding, First, Count     int
	From                         int64
	RequiresLeader, WithPrevious bool
}

var watchClients = map[string]*etcd.Client{}

func connectWatcher(spec watchSpec) *etcd.Client {
	onFinish := grpc.OnFinish(func(err error) { report(spec.Name, "broke", err) })
	intercept := func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string,
		open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
		return open(ctx, desc, conn, method, append(options, onFinish)...)
	}
	own := config
	own.Endpoints, own.Logger, own.MaxCallSendMsgSize = strings.Split(spec.Endpoints, ","), zap.NewNop(), 16<<20
	own.DialOptions = []grpc.DialOption{grpc.WithChainStreamInterceptor(intercept)}
	if spec.Password != "" {
		own.Username, own.Password = "app", spec.Password
	}
	return must(etcd.New(own))
}

func follow(name string, number int, responses etcd.WatchChan) {
	var err error
	for response := range responses {
		if err = response.Err(); err == nil && response.Created {
			report(name, "created", number)
		}
		for _, event := range response.Events {
			report(name, "event", fmt.Sprintf("%d %.20s", number, event.Kv.Value))
		}
	}
	report(name, "ended", fmt.Sprint(number, " ", err))
}

func addWatches(text string) {
	var spec watchSpec
	must(0, json.Unmarshal([]byte(text), &spec))
	if watchClients[spec.Name] == nil {
		watchClients[spec.Name] = connectWatcher(spec)
	}
	client := watchClients[spec.Name]
	ctx := client.Ctx()
	if spec.RequiresLeader {
		ctx = etcd.WithRequireLeader(ctx)
	}
	end := spec.End + strings.Repeat("z", spec.EndPadding)
	options := []etcd.OpOption{etcd.WithRange(end), etcd.WithRev(spec.From), etcd.WithCreatedNotify()}
	if spec.WithPrevious {
		options = append(options, etcd.WithPrevKV())
	}
	// Watch blocks until a node has responded.
	go func() {
		for i := range spec.Count {
			go follow(spec.Name, spec.First+i, client.Watch(ctx, spec.Key, options...))
		}
	}()
}
