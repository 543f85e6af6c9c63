/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * step - chooses what regha-setup does, from the request and the machine's state.
 *
 * Pure: no I/O, clock or global state. ../README.md shows the result as a table.
 */
#ifndef SUPERVISORD_SETUP_MODEL_STEP_H
#define SUPERVISORD_SETUP_MODEL_STEP_H

enum setup_request {
    SETUP_REQUEST_SET_UP,
    SETUP_REQUEST_ADOPT,
    SETUP_REQUEST_MOVE,
    SETUP_REQUEST_JOIN,
    SETUP_REQUEST_RESTORE,
    SETUP_REQUEST_RECOVER_STORE,
    SETUP_REQUEST_RESET,
    SETUP_REQUEST_COUNT,
};

enum setup_state {
    SETUP_STATE_NEW,           /* regha.conf is missing, or has no registry. */
    SETUP_STATE_PURGED,        /* Only the config.yml of a former cluster is left. */
    SETUP_STATE_INVALID,       /* The configuration cannot be read. */
    SETUP_STATE_ANSWERS_SAVED, /* A draft that has no regha.conf yet. */
    SETUP_STATE_DRAFT,
    SETUP_STATE_CONFIGURED,
    SETUP_STATE_ADOPTING_HERE, /* `reghactl adopt` has begun on this node. */
    SETUP_STATE_ADOPTING_ELSEWHERE,
    SETUP_STATE_ADOPTED,
    SETUP_STATE_COUNT,
};

enum setup_step {
    SETUP_STEP_CREATE,
    SETUP_STEP_CHANGE,
    SETUP_STEP_REVIEW_DRAFT,
    SETUP_STEP_BEGIN_ADOPTION,
    SETUP_STEP_CONTINUE_ADOPTION,
    SETUP_STEP_MOVE,
    SETUP_STEP_JOIN,
    SETUP_STEP_RESTORE,
    SETUP_STEP_RECOVER_STORE,
    SETUP_STEP_RESET,

    SETUP_STEP_REFUSE_PURGED,
    SETUP_STEP_REFUSE_INVALID,
    SETUP_STEP_REFUSE_NO_REGISTRY,
    SETUP_STEP_REFUSE_OWN_REGISTRY,
    SETUP_STEP_REFUSE_ADOPTING,

    /* These only follow another step. */
    SETUP_STEP_FINISH_DRAFT,   /* Continues an interrupted first setup with its saved answers. */
    SETUP_STEP_RECREATE_DRAFT, /* The operator has confirmed a correction, and the node is reset. */
};

enum setup_step setup_step_choose(enum setup_request request, enum setup_state state);

/* Whether the choices come from a draft, so that the operator has already selected the features. */
bool setup_step_uses_draft(enum setup_step step);

#endif
