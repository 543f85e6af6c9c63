/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rules - evaluates the retention rules on the record of tags.
 *
 * A rule covers the tags that it selects, unless it only has an age for untagged manifests. A tag
 * expires if a rule covers it and no rule keeps it.
 */
#ifndef SUPERVISORD_GC_RETENTION_RULES_H
#define SUPERVISORD_GC_RETENTION_RULES_H

#include "supervisord/tools/gc/tag_record.h"

bool gc_rules_applies_to(const struct settings_retention_rule *rule, const char *repository);

bool gc_rules_is_in_keep_tags(const struct settings_gc *settings, const struct gc_tag_entry *entry);

/* Returns true unless the tag is named like a signature, is dangling, or was not in the last scan. */
bool gc_rules_is_ordinary_tag(const struct gc_mark_state *mark, const struct gc_tag *tag);

/*
 * Sets `verdict` of all entries, also of those that gc_tag_record_mark_restored() has changed.
 * Ignores gc.grace. Returns 0, or -ENOMEM with a message in `store->err`.
 */
int gc_rules_evaluate(const struct gc_tag_record *record, const struct settings_gc *settings);

/* Writes why no rule keeps the tag. */
void gc_rules_explain(const struct settings_gc *settings, const struct gc_tag_entry *entry,
                      char *text, size_t size_bytes);

#endif
