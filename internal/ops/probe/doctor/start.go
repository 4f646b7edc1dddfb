// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"

	"paddock/internal/config/credentials"
	"paddock/internal/config/seclibs"
	"paddock/internal/security/tlsconf"
)

// checkStart loads the files of security with the function that a start calls.
func (e *exam) checkStart(s *server) {
	stores := &storesOfStart{}
	loaded, refusals := credentials.Load(s.cfg, stores, slog.New(startLog{slog.DiscardHandler, e, s}))
	defer loaded.Close()
	for _, settings := range stores.asked { // also those whose faults close only an HTTP port
		e.checkStore(s, settings)
	}
	for _, err := range refusals {
		switch problem := within(s.name, err.Error()); {
		case stores.explains(err):
		case errors.Is(err, fs.ErrPermission):
			e.reportDenied(s, "config", problem, s.cfg.SASL.JAASFile)
		default:
			e.find(failure, "config", s, "%s", problem).advise("Correct this, or paddock does not start.")
		}
	}
}

// storesOfStart records the stores that a start asks for. Their errors and warnings belong to the check certificates.
type storesOfStart struct {
	seclibs.Libraries
	asked []tlsconf.Settings
	errs  []error
}

func (l *storesOfStart) LoadCerts(settings tlsconf.Settings, _ *slog.Logger) (credentials.Certs, error) {
	l.asked = append(l.asked, settings)
	certs, err := l.Libraries.LoadCerts(settings, nil)
	if err != nil {
		l.errs = append(l.errs, err)
	}
	return certs, err
}

func (l *storesOfStart) explains(refusal error) bool {
	if e, ok := errors.AsType[*credentials.MembersError](refusal); ok {
		refusal = e.Cause
	}
	return slices.ContainsFunc(l.errs, func(err error) bool { return errors.Is(refusal, err) })
}

// startLog turns the warnings of a start into notes. A server runs with them, and some are
// a step of a switch that goes as planned.
type startLog struct {
	slog.Handler
	e *exam
	s *server
}

func (startLog) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

func (l startLog) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	r.Attrs(func(a slog.Attr) bool {
		text += "; " + a.String()
		return true
	})
	l.e.find(note, "config", l.s, "%s", text).advise("The server starts, and logs this as a warning.")
	return nil
}
