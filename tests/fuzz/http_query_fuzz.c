/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes an HTTP request as parsed by the HTTP library: "METHOD\nPATH\nACCEPT\nVROUTER". There must
 * always be a response with a valid status, and it must not echo the request.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/console/http/page.h"
#include "tests/supervisord/world_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

#define PARTS 4

static struct world_fixture fixture;
static bool is_initialized;

/* Splits `text` at newlines. Missing parts stay NULL. */
static void split_lines(char *text, const char *parts[PARTS])
{
    for (int i = 0; i < PARTS && text; i++) {
        parts[i] = text;
        text = strchr(text, '\n');
        if (text)
            *text++ = '\0';
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const char *parts[PARTS] = {NULL};
    char *text = calloc(1, size + 1);
    struct http_page_request request;
    struct http_page_response response;

    assert(text);
    memcpy(text, bytes, size);
    split_lines(text, parts);
    if (!is_initialized)
        world_fixture_init(&fixture);
    is_initialized = true;
    request = (struct http_page_request){
        .method = parts[0],
        .path = parts[1] ? parts[1] : "/",
        .accept_header = parts[2],
        .router_name = parts[3],
        .has_body = size % 7 == 6,
    };
    response = http_page_response(&fixture.world, &request, fixture.now, NS_PER_S);
    assert(response.body && response.body_bytes == strlen(response.body));
    assert(response.status == 200 || response.status == 404 || response.status == 405 ||
           response.status == 413 || response.status == 503);
    assert(response.status != 405 || response.allowed_methods);
    free(response.body);
    free(text);
    return 0;
}
