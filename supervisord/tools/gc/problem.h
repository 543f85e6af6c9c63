/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * problem - finds and describes problems in the storage that make deleting blobs unsafe, such as a
 * damaged manifest.
 *
 * Descriptions are reduced to printable ASCII, because object keys are untrusted.
 */
#ifndef SUPERVISORD_GC_PROBLEM_H
#define SUPERVISORD_GC_PROBLEM_H

#include "base/strbuf.h"
#include "supervisord/tools/gc/mark.h"

/* Formats a text field of a report. An argument may be the field itself. */
#define GC_PROBLEM_FORMAT(array, ...) strbuf_format_message(array, sizeof(array), __VA_ARGS__)

#define GC_PROBLEM_REMEDY_DELETE_IMAGE                                                             \
    "delete the image through the registry's API (DELETE /v2/NAME/manifests/DIGEST)"

/*
 * Called for each problem that is found. Returns 0, or a negative errno with a message in
 * `store->err`.
 */
typedef int gc_problem_callback(void *owner, const struct gc_storage_problem *problem);

/*
 * Reports every object that blocks garbage collection to `callback`. Call it after
 * gc_plan_find_garbage(). Returns 0 if there is none. Otherwise returns a negative errno, with
 * their number and the first problem in `store->err`.
 */
int gc_problem_report_all(const struct gc_mark_state *mark, bool allow_dangling_tags,
                          gc_problem_callback *callback, void *owner);

/*
 * Reports only the objects that keep a part of the storage out of listings. Returns 1 if there is
 * one, 0 if not, or a negative errno. `callback` may be NULL.
 */
int gc_problem_report_hidden_content(const struct gc_mark_state *mark,
                                     gc_problem_callback *callback, void *owner);

/* Clears `ret_problem`, and fills in the repository and tag that the object key contains. */
void gc_problem_init_from_key(const char *key, struct gc_storage_problem *ret_problem);

/* Fails if a new manifest references a blob that this gc run has deleted. */
int gc_problem_check_deleted_blob_references(const struct gc_mark_state *mark);

void gc_problem_describe_dangling_tag(const struct gc_tag *tag, const char *remedy,
                                      struct gc_storage_problem *ret_problem);

#endif
