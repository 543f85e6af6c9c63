// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"context"
	"net/http"
	"slices"
	"testing"
)

func TestOnlyTheRemovalOfAnUnfinishedUploadDeletesItsKey(t *testing.T) {
	const directory, deletion = "repositories/app/_uploads/1", "/bucket/repositories/app/_uploads/1/data"
	inRequest := func(u *upload) context.Context { return context.WithValue(t.Context(), uploadKey{}, u) }
	for _, test := range []struct {
		name, file string
		ctx        context.Context
		expected   []string
	}{
		{"purging", "startedat", t.Context(), []string{deletion}},
		{"cancellation", "startedat", inRequest(&upload{}), []string{deletion}},
		{"commit", "startedat", inRequest(&upload{isCommitted: true}), nil},
		{"another directory", "link", t.Context(), nil},
	} {
		var deleted []string
		record := func(request *http.Request) {
			if request.Method == http.MethodDelete {
				deleted = append(deleted, request.URL.Path)
			}
		}
		store := newS3Driver(t, record, "<Result><Contents><Key>"+directory+"/"+test.file+"</Key></Contents></Result>")
		if err := deleteAbortedUploads(store).Delete(test.ctx, "/"+directory); err != nil || !slices.Equal(deleted, test.expected) {
			t.Errorf("%s: deleted %v, expected %v (%v)", test.name, deleted, test.expected, err)
		}
	}
}
