/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * manifests - reads the manifests of the pending names from the job's source, and records their parts.
 *
 * A registry need not have every child of an index, nor a layer with `urls`. Such a part belongs to an
 * image only if the image's repository links it. Data alone is not enough, because a manifest can name a
 * layer of a repository that its author cannot read.
 */
#ifndef SUPERVISORD_BACKUP_MANIFESTS_H
#define SUPERVISORD_BACKUP_MANIFESTS_H

#include "supervisord/tools/backup/job.h"

/* A damaged manifest is no error, and stays unparsed. */
int backup_manifests_read(struct backup_job *job);

/* After the copy, reports the complete tags whose index lacks a child in the source. */
void backup_manifests_report_partial(struct backup_job *job);

/*
 * After the read, reports the *legacy* images on one side of the job, and returns their number. Distribution
 * 2.8 serves such an image, and version 3 does not. Source: their registry/storage/manifeststore.go.
 */
uint64_t backup_manifests_report_legacy(struct backup_job *job, enum backup_side side);

#endif
