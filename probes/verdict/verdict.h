/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict/verdict - computes the outcome of one probe attempt from the transfer result and the
 * response.
 *
 * Pure: no I/O, clock or global state. The probe set passes in what a prober has observed (struct
 * probe_facts). verdict/facts.h declares an evaluator for each probe type. An evaluator returns
 * either an outcome with a readable message, or the next step, because some types need several
 * requests. A registry probe requests /v2/, a token if required, and a manifest; an s3 probe reads
 * and then writes.
 *
 * The status code alone is not enough, for these reasons:
 *
 * - A registry's /v2/ responds even while every pull hangs, because it does not touch the storage.
 *   Only a real read proves that the registry works; a "manifest unknown" error is proof, too.
 * - MinIO's live and ready endpoints return 200 even with all drives gone, so X-Minio-Server-Status
 *   is checked as well. Its cluster checks take 10 s while a peer is unreachable, so their timeout
 *   is UNKNOWN rather than a failure.
 * - Another program may own the port, so the response must come from the expected kind of server.
 * - An UNKNOWN outcome never causes a failover. It is used whenever the cause may be local: no free
 *   descriptor, a late timer, rejected credentials.
 */
#ifndef PROBES_VERDICT_VERDICT_H
#define PROBES_VERDICT_VERDICT_H

#include "probes/verdict/observation.h"

/* Returns true if the verdict is final, or false if step `next_step` has to run first. */
bool probe_verdict_evaluate(const struct probe_observation *observation,
                            struct probe_verdict *ret_verdict);

#endif
