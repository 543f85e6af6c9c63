/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http_end.h"

#include <string.h>

#include "base/net/curl_options.h"
#include "probes/transfer.h"

#define TOO_LARGE 100 /* CURLE_TOO_LARGE of libcurl 8.6; older headers do not name it */

/* TLS 1.3 refuses a client's certificate only after the handshake. RFC 8446 section 4.4.2.4. */
static bool is_alert(const struct probe_http_end *end)
{
    return strstr(end->detail, " alert ") != NULL;
}

enum probe_transfer probe_http_end_transfer(const struct probe_http_end *end)
{
    /* -Wswitch-enum would want all hundred of them. */
    switch (end->code) {
    case CURLE_OK:
        return PROBE_TRANSFER_DONE;
    case CURLE_COULDNT_CONNECT:
        return end->exhausted ? PROBE_TRANSFER_OURS : probe_transfer_of_error(end->error);
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
        /* The words of libcurl where it gets no thread or descriptor to ask with. */
        return strstr(end->detail, "thread failed") ? PROBE_TRANSFER_OURS : PROBE_TRANSFER_RESOLVE;
    case CURLE_OPERATION_TIMEDOUT:
        return PROBE_TRANSFER_TIMEOUT;
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_SSL_CLIENTCERT: /* the server wants one */
    case CURLE_SSL_CIPHER:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_SSL_INVALIDCERTSTATUS:
        return PROBE_TRANSFER_TLS;
    case CURLE_RECV_ERROR:
        return is_alert(end) ? PROBE_TRANSFER_TLS : PROBE_TRANSFER_RESET;
    case CURLE_SEND_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return PROBE_TRANSFER_RESET;
    case CURLE_UNSUPPORTED_PROTOCOL: /* HTTP/0.9, that is anything */
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_BAD_CONTENT_ENCODING:
        return PROBE_TRANSFER_GARBAGE;
    case CURLE_OUT_OF_MEMORY: /* what libcurl 7 calls a header line of 100 KB */
    case TOO_LARGE:           /* and libcurl 8 */
        return end->has_headers ? PROBE_TRANSFER_HEADERS : PROBE_TRANSFER_OURS;
    case CURLE_FAILED_INIT:
    case CURLE_SSL_CERTPROBLEM: /* files of ours that cannot be read, or are none */
    case CURLE_SSL_CACERT_BADFILE:
        return PROBE_TRANSFER_OURS;
    case CURLE_WRITE_ERROR:
        if (end->flooded)
            return PROBE_TRANSFER_HEADERS;
        return end->enough ? PROBE_TRANSFER_DONE : PROBE_TRANSFER_OTHER;
    default:
        return PROBE_TRANSFER_OTHER;
    }
}
