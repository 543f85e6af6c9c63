/* SPDX-License-Identifier: GPL-2.0-or-later */
/* epoch - writes the files from which reghad reads the history of this node (bundle/epoch.h). */
#ifndef SUPERVISORD_ADMIN_SHARED_EPOCH_H
#define SUPERVISORD_ADMIN_SHARED_EPOCH_H

#include "supervisord/tools/admin/config/snapshot.h"

/* Both do nothing before reghad's first start, which creates their directory. */
int admin_epoch_publish(const struct admin_snapshot *files, struct err *err);
int admin_epoch_mark_votes_obsolete(struct err *err);

#endif
