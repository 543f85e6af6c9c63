// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// The body of an error response often lacks the reason, so this file takes it from Distribution's log entry.

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go/aws/awserr"
	"github.com/distribution/distribution/v3/internal/dcontext"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/sirupsen/logrus"
)

// The causes of an access record, for responses whose status alone would mislead.
const (
	causeCancelled = "cancelled"
	causeAborted   = "aborted"
	causeUpstream  = "upstream"
	causePolicy    = "policy"
	causeMalformed = "malformed"
)

// Distribution answers these errors with status 500, although the client has caused them. None has an exported type.
var causesByPrefix = map[string]string{
	"invalid URL on layer":                 causePolicy,
	"missing URL on layer":                 causePolicy,
	"unrecognized manifest schema version": causeMalformed,
	"bad Content-Type":                     causeMalformed,
	"invalid content range format":         causeMalformed,
	"strconv.ParseInt":                     causeMalformed,
}

// The query of a storage's or an upstream's URL can hold a signature.
var urlQuery = regexp.MustCompile(`\?[^\s"]+`)

type failure struct {
	cause, reason string
	isFromStorage bool
}

func (f *failure) addReason(text string) {
	if text == "" || text == "unknown error" || len(f.reason) > textBytesMax {
		return
	}
	if f.reason != "" {
		f.reason += ": "
	}
	f.reason += strings.Join(strings.Fields(urlQuery.ReplaceAllString(text, "")), " ")
	for prefix, cause := range causesByPrefix {
		if strings.HasPrefix(text, prefix) {
			f.cause = cause
		}
	}
}

func isStorageError(err error) bool {
	return errors.As(err, new(driver.Error)) || errors.As(err, new(awserr.Error)) || errors.As(err, new(*fs.PathError))
}

// withFailureLogger lets failureHook find the request of a log entry. Distribution derives its loggers from this one.
func withFailureLogger(ctx context.Context) context.Context {
	return dcontext.WithLogger(ctx, dcontext.GetLogger(ctx).(*logrus.Entry).WithContext(ctx))
}

type failureHook struct{}

func (failureHook) Levels() []logrus.Level {
	return []logrus.Level{logrus.ErrorLevel}
}

// Fire runs in the request's goroutine, once for each error of the response.
func (failureHook) Fire(entry *logrus.Entry) error {
	if entry.Context == nil || entry.Message != "response completed with error" {
		return nil
	}
	if a := findAccess(entry.Context); a != nil {
		message, _ := entry.Data["err.message"].(string)
		a.failure.addReason(message)
		if detail := entry.Data["err.detail"]; detail != nil {
			a.failure.addReason(fmt.Sprint(detail))
			err, _ := detail.(error)
			a.failure.isFromStorage = a.failure.isFromStorage || isStorageError(err)
		}
	}
	return nil
}
