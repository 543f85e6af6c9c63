/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * translate - translates the statements of one node's keepalived.conf into regha's settings.
 *
 * Statements may refer to later ones, so the tree is read in three passes: globals, scripts and
 * processes; then the instances; then the sync groups. Each kind of block has a table of
 * import_keyword_rule rows next to its handler.
 */
#ifndef SUPERVISORD_IMPORT_TRANSLATE_H
#define SUPERVISORD_IMPORT_TRANSLATE_H

#include "supervisord/tools/import/rule.h"

/*
 * Fills in the source's globals, probes and routers, with diagnostics for everything that is not
 * converted.
 */
void import_translate_statements(struct import_source_file *source,
                                 const struct keepalived_statement *root);

/* Converts a vrrp_script or a vrrp_track_process block into a probe. */
import_rule_handler import_track_handle_probe_block;

/* Converts a vrrp_instance block into a virtual router. */
import_rule_handler import_instance_handle_block;

/* Handlers for notify, and for one line of track_script, track_process or track_interface. */
import_rule_handler import_notify_handle_statement, import_track_handle_track_script,
    import_track_handle_track_interface;

#endif
