// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
)

func TestChartsKeepTheirLastHour(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{apacheWith(t, "srvr")}})
		c.Get("/api/v1/ensemble/points").Want(http.StatusOK, `{"points":[]}`)
		ctx, stop := context.WithCancel(t.Context())
		var recorder sync.WaitGroup
		recorder.Go(func() { c.Console.Record(ctx) })
		time.Sleep(70*time.Minute + 5*time.Second)
		stop()
		recorder.Wait()

		var answer struct {
			Points []struct {
				Time    time.Time
				Members []struct {
					Requests usage.Value `json:"requests_per_second"`
				}
			}
		}
		c.Get("/api/v1/ensemble/points").Into(&answer)
		first, last := answer.Points[0], answer.Points[len(answer.Points)-1]
		if len(answer.Points) != 361 || last.Time.Sub(first.Time) != time.Hour || !last.Members[0].Requests.Known() {
			t.Errorf("%d points, from %+v to %+v", len(answer.Points), first, last)
		}

		c.Get("/api/v1/ensemble").Want(http.StatusOK)
		c.Get("/api/v1/ensemble/points?after=" + last.Time.Format(time.RFC3339Nano)).Into(&answer)
		if len(answer.Points) != 1 || !answer.Points[0].Time.After(last.Time) {
			t.Errorf("after a page has asked: %+v", answer.Points)
		}
		c.Get("/api/v1/ensemble/points?after=noon").Want(http.StatusBadRequest)
	})
}
