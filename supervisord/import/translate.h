/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_translate - the statements of one node's keepalived.conf in regha's words.
 *
 * The tree is read three times, for statements may refer to later ones: what is said for all,
 * scripts and processes; then the instances; then the groups that name them. Each kind of block has
 * a table of import_rule, in the file of the function that takes it.
 */
#ifndef SUPERVISORD_IMPORT_TRANSLATE_H
#define SUPERVISORD_IMPORT_TRANSLATE_H

#include "supervisord/import/rule.h"

/* Fill the source's globals, probes and routers; what is not carried is noted. */
void import_translate_all(struct import_source *source, const struct import_node *root);

/* A vrrp_script and a vrrp_track_process become probes. */
import_rule_handler import_track_handle_script, import_track_handle_process;

/* A vrrp_instance becomes a virtual router. */
import_rule_handler import_instance_handle;

/*
 * Parts of a vrrp_instance; `target` is its virtual router: notify, track_script or
 * track_process, and track_interface.
 */
import_rule_handler import_notify_handle, import_track_scripts, import_track_interfaces;

#endif
