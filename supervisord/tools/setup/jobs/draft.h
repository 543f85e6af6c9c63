/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * draft - lets setup correct a new cluster that is unfinished, and so cannot commit a change.
 *
 * A cluster is a draft until the reghad of its first node has seen all nodes, and only while its
 * storage is known to have no images. A correction resets the first node and founds a new cluster from
 * the saved answers. A node that had joined resets itself when it gets the new cluster's token.
 */
#ifndef SUPERVISORD_SETUP_JOBS_DRAFT_H
#define SUPERVISORD_SETUP_JOBS_DRAFT_H

#include "supervisord/tools/setup/choices/draft/record.h"
#include "supervisord/tools/setup/facts/machine.h"
#include "supervisord/tools/setup/model/options.h"

/*
 * Completes `choices` from the draft's `*record`, which may be replaced and must outlive them. Resets
 * this node if an answer differs. Returns the enum setup_step that follows, or a negative errno.
 */
int setup_draft_review(const struct setup_machine *machine, const struct setup_options *options,
                       struct json_object **record, struct setup_choices *choices, struct err *err);

enum setup_draft_result {
    SETUP_DRAFT_CONTINUE,
    SETUP_DRAFT_RESET, /* This node was reset, or would be without --dry-run. */
};

/* Resets this node if `join` is the correction of its draft. Returns that enum, or a negative errno. */
int setup_draft_leave(const struct admin_join *join, const struct setup_options *options,
                      struct err *err);

#endif
