// SPDX-License-Identifier: Apache-2.0

package statefulset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/container/kube"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/duration"
	"paddock/internal/test/testutil"
)

// cluster plays the API server, the server of the pod zk-2, and its log.
type cluster struct {
	mu      sync.Mutex
	objects map[string]string // JSON by name
	busyTo  time.Time         // until then the API server does not answer
	health  ensemble.Health
	refuses bool // the leader cannot change the members
	deleted []string
	log     strings.Builder
}

func (c *cluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *cluster) Write(line []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.log.Write(line)
}

func (c *cluster) Do(ctx context.Context, method string, _ kube.Resource, name string, _, answer any) error {
	if time.Now().Before(c.busyTo) {
		duration.Sleep(ctx, time.Second)
		return kube.ErrNoAnswer
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	text, exists := c.objects[name]
	if !exists {
		return kube.ErrNotFound
	}
	if method == http.MethodDelete {
		c.deleted = append(c.deleted, name)
		delete(c.objects, name)
		return nil
	}
	return json.Unmarshal([]byte(text), answer)
}

func (c *cluster) Health() ensemble.Health {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.health
}

func (c *cluster) KeepMembers(_ context.Context, k ensemble.Keep) (before, after *quorum.Config, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refuses {
		return nil, nil, errors.New("too few servers follow")
	}
	before = c.health.Membership
	known := parse(servers(1, 5))
	if k.RemoveOnly {
		known = before
	}
	c.health.Membership = before.Only(k.IDs, known)
	return before, c.health.Membership, nil
}

// start runs a controller until the test ends.
func (c *cluster) start(t *testing.T, api kube.API) *Controller {
	controller := &Controller{API: api, Name: "zk", Pod: "zk-2", Server: c, Log: slog.New(slog.NewTextHandler(c, nil))}
	go controller.Run(t.Context())
	return controller
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func servers(firstID, n int) (list string) {
	for i := range n {
		list += fmt.Sprintf("server.%d=zk-%d.peers:2888:3888;2181 ", firstID+i, i)
	}
	return list
}

func parse(list string) *quorum.Config {
	members, err := quorum.Parse(strings.ReplaceAll(list, " ", "\n"))
	if err != nil {
		panic(err)
	}
	return members
}

func setOf(generation, replicas int, list string) string {
	return fmt.Sprintf(`{"metadata": {"name": "zk", "generation": %d}, "status": {"observedGeneration": %[1]d, "readyReplicas": 0, "updateRevision": "new"},
		"spec": {"replicas": %d, "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}, "volumeClaimTemplates": [{}],
		"template": {"spec": {"containers": [{"env": [{"name": "ZOO_SERVERS", "value": %q}]}]}}}}`, generation, replicas, list)
}

func serving(leader int64, members string) ensemble.Health {
	return ensemble.Health{Serving: true, Sid: 3, Leader: leader, Membership: parse(members)}
}

func TestMembersFollowTheList(t *testing.T) {
	const others = "server.8=zk-other-0.peers:2888:3888 server.9=zk-observer-0.peers:2888:3888:observer"
	for name, c := range map[string]struct {
		health   ensemble.Health
		replicas int
		list     string
		want     string
	}{
		"a shrink":            {serving(3, servers(1, 5)), 3, servers(1, 3), "[1 2 3] []"},
		"an abandoned shrink": {serving(3, servers(1, 3)), 5, servers(1, 5), "[1 2 3 4 5] []"},
		"a follower":          {serving(1, servers(1, 5)), 3, servers(1, 3), "[1 2 3 4 5] []"},
		"kubectl scale":       {serving(3, servers(1, 5)), 3, servers(1, 5), "[1 2 3 4 5] []"},
		"no pods":             {serving(3, servers(1, 5)), 0, servers(1, 3), "[1 2 3 4 5] []"},
		"other ids":           {serving(3, servers(1, 3)), 3, servers(11, 3), "[1 2 3] []"},
		"bitnami's list":      {serving(3, servers(1, 3)), 1, "zk-0.peers:2888:3888::1", "[1 2 3] []"},
		"members elsewhere":   {serving(3, servers(1, 4)+others), 3, servers(1, 3), "[1 2 3 8] [9]"},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				k := &cluster{health: c.health, objects: map[string]string{"zk": setOf(1, c.replicas, c.list)}}
				k.start(t, k)
				pass(time.Minute)
				if got := k.Health().Membership.Roles(); got != c.want {
					t.Errorf("got %s, want %s", got, c.want)
				}
			})
		})
	}
}

func TestOperatorsChangeStaysUntilTheNextGeneration(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		k := &cluster{health: serving(3, servers(1, 5)), objects: map[string]string{"zk": setOf(1, 5, servers(1, 5))}}
		k.start(t, k)
		pass(time.Second)
		k.change(func() { k.health.Membership = parse(servers(1, 3)) })
		pass(time.Minute)
		before := k.Health().Membership.Roles()
		k.change(func() { k.objects["zk"] = setOf(2, 5, servers(1, 5)) })
		pass(time.Minute)
		if after := k.Health().Membership.Roles(); before != "[1 2 3] []" || after != "[1 2 3 4 5] []" {
			t.Errorf("first %s, then %s", before, after)
		}
	})
}

func TestStopWaitsForAShrink(t *testing.T) {
	const later = 3*time.Second + 50*time.Millisecond
	for name, c := range map[string]struct {
		size int
		busy time.Duration
		then ensemble.Health
		want time.Duration
	}{
		"an ordinary stop":          {3, 0, serving(3, servers(1, 3)), 0},
		"a silent API server":       {3, time.Hour, serving(3, servers(1, 3)), stopTime},
		"a late answer":             {3, 7 * time.Second, serving(3, servers(1, 3)), 7 * time.Second},
		"a late answer of a shrink": {1, 2 * time.Second, serving(1, servers(1, 1)), 3100 * time.Millisecond},
		"the removal":               {1, 0, serving(1, servers(1, 1)), 3100 * time.Millisecond},
		"no removal":                {1, 0, serving(3, servers(1, 3)), stopTime},
		"no new leader":             {1, 0, serving(3, servers(1, 1)), stopTime},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				k := &cluster{health: serving(3, servers(1, 3)), refuses: true, busyTo: time.Now().Add(c.busy),
					objects: map[string]string{"zk": setOf(1, c.size, servers(1, c.size))}}
				defer time.AfterFunc(later, func() { k.change(func() { k.health = c.then }) }).Stop()
				began := time.Now()
				k.start(t, k).AwaitShrink()
				if took := time.Since(began); took != c.want {
					t.Errorf("the stop has waited for %v, want %v", took, c.want)
				}
			})
		})
	}
}

func TestStopDoesNotRepeatANeedlessQuestion(t *testing.T) {
	for name, c := range map[string]struct {
		voters int
		busy   time.Duration
	}{
		"the StatefulSet is deleted": {3, 0},
		"there is only one voter":    {1, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				began := time.Now()
				k := &cluster{health: serving(1, servers(1, c.voters)), busyTo: began.Add(c.busy)}
				k.start(t, k).AwaitShrink()
				if took := time.Since(began); took != 0 {
					t.Errorf("the stop has waited for %v", took)
				}
			})
		})
	}
}

func TestUnreadableListIsWarnedOfAtTheStart(t *testing.T) {
	value := fmt.Sprintf(`"value": %q`, servers(1, 3))
	for name, c := range map[string]struct {
		from, to string // an edit of the StatefulSet
		voters   int
		want     int
	}{
		"a value":          {"", "", 3, 0},
		"no pods":          {`"replicas": 3`, `"replicas": 0`, 3, 0},
		"valueFrom":        {value, `"valueFrom": {"configMapKeyRef": {"name": "settings", "key": "list"}}`, 3, 1},
		"envFrom":          {`"env"`, `"envFrom"`, 3, 1},
		"another variable": {value, `"value": "$(LIST)"`, 3, 1},
		"a single server":  {`"env"`, `"envFrom"`, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				k := &cluster{health: ensemble.Health{Membership: parse(servers(1, c.voters))},
					objects: map[string]string{"zk": strings.Replace(setOf(1, 3, servers(1, 3)), c.from, c.to, 1)}}
				k.start(t, k)
				for _, wait := range []time.Duration{0, time.Hour} {
					pass(wait)
					k.change(func() {
						if got := strings.Count(k.log.String(), "cannot read ZOO_SERVERS"); got != c.want {
							t.Errorf("%d warnings after %v, want %d", got, wait, c.want)
						}
					})
				}
			})
		})
	}
}

func TestReplacedStatefulSetIsFollowed(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		k := &cluster{health: serving(3, servers(1, 5)), objects: map[string]string{"zk": setOf(1, 5, servers(1, 5))}}
		k.start(t, k)
		pass(time.Second)
		replacement := strings.Replace(setOf(1, 3, servers(1, 3)), `"name": "zk"`, `"name": "zk", "uid": "second"`, 1)
		k.change(func() { k.objects["zk"] = replacement })
		pass(time.Minute)
		if got := k.Health().Membership.Roles(); got != "[1 2 3] []" {
			t.Errorf("the members are %s", got)
		}
	})
}

func TestFailedPodsAreReplaced(t *testing.T) {
	const (
		started  = `"startTime": "2026-01-01T00:00:00Z", "conditions": [{"type": "Ready", `
		pending  = `"conditions": [{"type": "PodScheduled", "status": "False", "lastTransitionTime": "2026-01-01T00:00:00Z"}]`
		never    = started + `"status": "False", "lastTransitionTime": "2026-01-01T00:00:01Z"}]`
		ready    = started + `"status": "True", "lastTransitionTime": "2026-01-01T00:00:09Z"}]`
		earlier  = started + `"status": "False", "lastTransitionTime": "2026-01-01T00:01:00Z"}]`
		crashing = earlier + `, "containerStatuses": [{"state": {"waiting": {"reason": "CrashLoopBackOff"}}}]`
	)
	for name, c := range map[string]struct {
		zero, one string // the status of these pods
		from, to  string // an edit of the StatefulSet
		serves    bool
		deleted   string
		advice    string
	}{
		"too large a request":     {zero: pending, one: pending, deleted: "zk-0 zk-1"},
		"a wrong image":           {zero: never, one: never, deleted: "zk-0 zk-1"},
		"too small a limit":       {zero: crashing, one: crashing, deleted: "zk-0 zk-1"},
		"crashes without a claim": {zero: crashing, one: crashing, from: "[{}]", to: "[]", advice: "kubectl delete pod zk-0 zk-1"},
		"a lost quorum":           {zero: never, one: earlier, deleted: "zk-0", advice: "kubectl delete pod zk-1"},
		"a ready pod":             {zero: never, one: ready},
		"a ready replica":         {zero: never, one: never, from: `"readyReplicas": 0`, to: `"readyReplicas": 1`},
		"this server serves":      {zero: never, one: never, serves: true},
		"this pod is outdated":    {zero: never, one: never, from: `"new"`, to: `"newer"`},
		"an old status":           {zero: never, one: never, from: `"observedGeneration": 2`, to: `"observedGeneration": 1`},
		"OnDelete":                {zero: never, one: never, from: `"RollingUpdate"`, to: `"OnDelete"`},
		"a partition":             {zero: never, one: never, from: `"partition": 0`, to: `"partition": 1`, deleted: "zk-1"},
		"ordinals from 1":         {zero: never, one: never, from: `"replicas": 3`, to: `"replicas": 2, "ordinals": {"start": 1}`, deleted: "zk-1"},
		"pods that went too soon": {zero: earlier, one: earlier, from: "server.3=zk-2.peers:2888:3888;2181",
			advice: "scale back to the previous size"},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				k := &cluster{health: ensemble.Health{Serving: c.serves, Membership: parse(servers(1, 3))},
					objects: map[string]string{"zk": strings.Replace(setOf(2, 3, servers(1, 3)), c.from, c.to, 1)}}
				for i, status := range []string{c.zero, c.one, never} {
					k.objects[fmt.Sprint("zk-", i)] = fmt.Sprintf(`{"metadata": {"name": "zk-%d", "labels": {"controller-revision-hash": %q}}, "status": {%s}}`,
						i, []string{"old", "old", "new"}[i], status)
				}
				k.start(t, k)
				pass(stalledAfter - time.Second)
				k.change(func() { // under the lock, because the controller goes on to delete
					if k.deleted != nil {
						t.Errorf("deleted %v during an election", k.deleted)
					}
				})
				pass(2 * adviseAfter)
				if !slices.Equal(k.deleted, strings.Fields(c.deleted)) {
					t.Errorf("deleted %v, want %s", k.deleted, c.deleted)
				}
				if log := k.log.String(); c.advice != "" && strings.Count(log, c.advice) != 1 {
					t.Errorf("want %q once in:\n%s", c.advice, log)
				}
			})
		})
	}
}

func TestAdviceWithoutAToken(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		k := &cluster{}
		k.start(t, nil)
		pass(3 * adviseAfter)
		if log := k.log.String(); strings.Count(log, "\n") != 1 || !strings.Contains(log, "kubectl delete pod") {
			t.Errorf("the log is:\n%s", log)
		}
	})
}
