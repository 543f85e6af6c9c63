/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard - finds the reasons why removing the expired tags needs the operator's confirmation.
 */
#ifndef SUPERVISORD_GC_RETENTION_GUARD_H
#define SUPERVISORD_GC_RETENTION_GUARD_H

#include "supervisord/tools/gc/tag_record.h"

/*
 * Finds the tags whose order a copy has reset before the record knew them, and sets
 * `has_doubtful_time` and their repositories' `has_unknown_order`. Trusts the manifests written up to
 * `trusted_until_ns`. Returns 1 if there are such tags, 0 if not, or -ENOMEM with a message.
 */
int gc_guard_find_copied_tags(const struct gc_mark_state *mark, int64_t trusted_until_ns);

/*
 * Writes the reason to `warning` and returns true if a confirmation is needed. In a repository with
 * `has_confirmed_rules`, only an unknown order is a reason. With `allows_any_count`, the number of
 * expired tags is no reason, but a rule that looks wrong still is.
 */
bool gc_guard_check(const struct gc_blob_graph *graph, const struct gc_job *job,
                    bool allows_any_count, char warning[ERR_TEXT_BYTES]);

/*
 * Likewise for the expired leftover tags, which may be live images whose links the storage has lost.
 * An earlier confirmation does not count.
 */
bool gc_guard_check_leftovers(const struct gc_blob_graph *graph, const struct settings_gc *settings,
                              char warning[ERR_TEXT_BYTES]);

#endif
