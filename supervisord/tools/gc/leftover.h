/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * leftover - finds the tags that a client's deletion of their image has left in the storage.
 *
 * The registry deletes a manifest's revision link, and then its tags. A tag stays if the registry
 * ends in between, or if the storage fails. Distribution 2.8 on S3 also leaves a tag if another one
 * continues its name with '-' or '.', such as "1.2" beside "1.2.1". The registry lists such a tag,
 * but answers 404 for it.
 *
 * A revision link that the storage has lost looks the same. The run that removes a leftover tag
 * therefore does not release its manifest, which leaves time to restore the image.
 */
#ifndef SUPERVISORD_GC_LEFTOVER_H
#define SUPERVISORD_GC_LEFTOVER_H

#include "supervisord/tools/gc/graph.h"

/* Sets `is_leftover` of all tags. Call after a scan. Returns 0, or a negative errno. */
int gc_leftover_find_tags(struct gc_mark_state *mark);

#endif
