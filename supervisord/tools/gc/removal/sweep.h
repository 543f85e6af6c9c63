/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sweep - deletes the keys of a journal while the registries serve, and repairs what pushes need.
 *
 * A push checks that what it references exists, and then writes its own keys. The storage has no
 * conditional DELETE, so the collector cannot prevent a race. It detects the race instead:
 *
 * - Each *round* deletes, waits for gc.settle, and lists the manifests again. A push that saw a key
 *   before its deletion has written its revision link by then, and the key is restored.
 * - A round can also delete the very link that a push has just written. An earlier round has
 *   therefore deleted a *witness*, a key that the push must write first. If the witness is back after
 *   the deletion, the link is restored. condemn.c assigns the rounds:
 *
 *       Link                                      Witness
 *       a tag's current link                      the tag's history links
 *       a revision link                           the manifest's data
 *       the same, if the manifest stays elsewhere the repository's links to its layers or children
 *
 * - Everything that is deleted can be restored: a link or a manifest from the journal, and other data
 *   from its copy in the trash.
 *
 * This assumes that a manifest's PUT takes less than gc.settle, that listings are consistent, and
 * that no registry has an in-memory cache. If a replica may have missed a deletion, all keys are
 * restored. tests/supervisord/gc/model.py checks the protocol.
 *
 * Functions block, and return 0 or a negative errno with a message.
 */
#ifndef SUPERVISORD_GC_REMOVAL_SWEEP_H
#define SUPERVISORD_GC_REMOVAL_SWEEP_H

#include "supervisord/tools/gc/state.h"

/*
 * Runs all rounds, which leaves each entry deleted or revived. The caller then deletes the state or
 * the copies. If the run must stop, this revives the entries that it can, and sets `stop_cause`.
 */
int gc_sweep_run(struct gc_run *gc_run, struct gc_journal *journal);

/* Continues an interrupted sweep from the round in the journal's state. */
int gc_sweep_resume(struct gc_run *gc_run, struct gc_journal *journal);

#endif
