/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * images - checks, imports and compares the images of an adoption.
 *
 * An import makes the cluster's names equal to the old registry's (backup/mirror.h). It overwrites no
 * newer tag, because it runs only while the cluster refuses pushes. The old storage is only read.
 *
 * An image is *broken* if no client can pull it from the old registry. The operator may skip it. An
 * object that cannot be read is never taken for missing, and fails the command.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_IMAGES_H
#define SUPERVISORD_SETUP_ADOPT_IMAGES_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/model/options.h"

struct setup_adopt_images {
    const struct setup_options *options;
    struct admin_call *call;
    struct setup_adopt_record *record; /* Receives the skipped images. */
};

struct setup_adopt_images_summary {
    uint64_t size_bytes;
    bool has_legacy_images; /* See backup/manifests.h. */
};

/* Needs no cluster, and does not save the record. */
int setup_adopt_images_check(const struct setup_adopt_images *images,
                             struct setup_adopt_images_summary *ret_summary, struct err *err);

/* The same check for the cluster's own storage, which a later step will move. */
void setup_adopt_images_warn_before_move(void);

int setup_adopt_images_import(const struct setup_adopt_images *images, struct err *err);

/* Reads both storages again. Fails unless the cluster has the same tags and every image. */
int setup_adopt_images_compare(const struct setup_adopt_images *images, struct err *err);

/* Call before the cluster accepts pushes. */
int setup_adopt_images_end_mirror(const struct setup_adopt_images *images, struct err *err);

#endif
