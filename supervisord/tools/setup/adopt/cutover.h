/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cutover - replaces the old registry with the cluster, and loses no acknowledged push.
 *
 *     stop the old registry -> import -> compare -> take its port -> accept pushes
 *
 * Behind a kept proxy, a check of the clients' URL replaces the change of the port.
 *
 * Until the last step only the old registry has taken pushes, so a repeated cutover begins with the
 * first step again. If the command ends before the cluster has the port, the old registry is started.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_CUTOVER_H
#define SUPERVISORD_SETUP_ADOPT_CUTOVER_H

#include "supervisord/tools/setup/adopt/images.h"
#include "supervisord/tools/setup/adopt/verify.h"

/* Applies networks that the record has gained since the first run, and prints the final list. */
int setup_adopt_cutover_admit_networks(const struct setup_adopt_images *images, struct err *err);

/* Fails if a limit for the time before the cutover would outlast it. */
int setup_adopt_cutover_check_networks(const struct setup_adopt_images *images, struct err *err);

/*
 * Continues from the record's phase. `info` is the cluster's config.yml. `lock_fd` is from
 * setup_adopt_record_lock(), and stays locked after a crash until the old registry runs again.
 */
int setup_adopt_cutover_run(const struct setup_adopt_images *images,
                            const struct registry_config_info *info,
                            struct setup_adopt_verifier *verifier, int lock_fd, struct err *err);

/* Whether this node adopts a registry, and the cluster has not yet accepted a push. */
bool setup_adopt_cutover_can_undo(void);

/* Starts the old registry if an unfinished cutover has stopped it. The cluster must not have its port. */
int setup_adopt_cutover_undo(struct err *err);

/* The same, followed by a pull. Call it when regha has stopped, but still has its files. */
int setup_adopt_cutover_abandon(const struct setup_options *options, struct err *err);

#endif
