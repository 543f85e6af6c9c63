/* SPDX-License-Identifier: GPL-2.0-or-later */
/* contents - finds out whether the storage of this node's cluster has images. It only reads. */
#ifndef SUPERVISORD_SETUP_FACTS_CONTENTS_H
#define SUPERVISORD_SETUP_FACTS_CONTENTS_H

#include "supervisord/tools/backup/location.h"

enum setup_contents {
    SETUP_CONTENTS_UNKNOWN,
    SETUP_CONTENTS_IMAGES,
    SETUP_CONTENTS_EMPTY,      /* Except for the probe's image. */
    SETUP_CONTENTS_NO_STORAGE, /* regha's own Garage still waits for its first layout. */
};

/* Sets `reason` for the first two results. */
enum setup_contents setup_contents_inspect(struct err *reason);

/* Returns -ENOTEMPTY if the storage has a blob that is not the probe's. */
int setup_contents_check_no_blobs(const struct backup_location *location, struct err *err);

#endif
