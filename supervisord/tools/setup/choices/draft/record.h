/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record - the answers from which this node has founded its cluster, as a JSON object.
 *
 * The file has no secret. It counts only while PROCESS_DRAFT_PATH exists, which reghad removes. The
 * answers are not in that file, because root must not take paths from a directory of reghad.
 */
#ifndef SUPERVISORD_SETUP_CHOICES_DRAFT_RECORD_H
#define SUPERVISORD_SETUP_CHOICES_DRAFT_RECORD_H

#include "base/err.h"
#include "supervisord/tools/admin/config/snapshot.h"
#include "supervisord/tools/setup/model/choices.h"

#define SETUP_RECORD_PATH ADMIN_LOCAL_DIR "/draft.json"

struct json_object;

void setup_record_free(struct json_object **record); /* For CLEANUP(). */

/* Returns NULL if there is no draft, or if its file is damaged. */
struct json_object *setup_record_load(void);
int setup_record_write(struct json_object *record, struct err *err);
int setup_record_save(const struct setup_choices *choices, struct err *err);
void setup_record_remove(void);

/* Adds the answers that `choices` has. Those for one kind of storage replace those for the others. */
void setup_record_update(struct json_object *record, const struct setup_choices *choices);

/* Sets the answers in `choices`, some of which then point into `record`. */
int setup_record_apply(struct json_object *record, struct setup_choices *choices, struct err *err);

/* Follows the operator's files, such as a certificate, that a reset has moved to `directory`. */
void setup_record_relocate(struct json_object *record, const char *directory);

#endif
