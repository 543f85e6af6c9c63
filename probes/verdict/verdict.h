/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict - the outcome of one attempt, from how its transfer ended and what was answered.
 *
 * Pure. The set hands in the facts that an asker has gathered; verdict_types has a judge for each
 * type of probe. Each returns an outcome and a sentence for people, or the next step, for some need
 * more than one answer: a registry is asked for /v2/, where it wants that for a token, and for a
 * manifest; a store for a read, and a write.
 *
 * Why the answers are not taken at face value:
 *
 * - A registry's /v2/ answers while every pull hangs, for it does not ask the storage. Only a real
 *   read proves that it serves; that there is no such manifest is proof, too.
 * - MinIO's live and ready are 200 with all drives gone, so X-Minio-Server-Status is read as well.
 *   Its cluster checks take 10 s while a peer is silent, so their timeout is UNKNOWN, and no
 *   failure.
 * - Another program may have the port: the answer must be one of the server that the probe is for.
 * - An UNKNOWN outcome moves no address. It is given whenever the reason may be on our side: no
 *   descriptor, a late timer, credentials that are refused.
 */
#ifndef PROBES_VERDICT_VERDICT_H
#define PROBES_VERDICT_VERDICT_H

#include "probes/verdict/facts.h"

/* Returns true with the verdict, or false if step `next` has to be asked first. */
bool probe_verdict_evaluate(const struct probe_facts *facts, struct probe_verdict *ret_verdict);

#endif
