/* SPDX-License-Identifier: GPL-2.0-or-later */
/* revision - `reghactl revision`: lists, compares and restores recent revisions of the configuration. */
#ifndef SUPERVISORD_ADMIN_REVISIONS_REVISION_H
#define SUPERVISORD_ADMIN_REVISIONS_REVISION_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_revision_list, admin_revision_diff, admin_revision_restore;

#endif
