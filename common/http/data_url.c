#include "common/http/data_url.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"

char *node_data_url(const char *type, struct td_bytes content)
{
    TD_ASSERT(content.len < (size_t)1u << 30);
    const size_t head = strlen("data:;base64,") + strlen(type);
    char *url = malloc(head + (content.len + 2u) / 3u * 4u + 1u);
    if (url == NULL)
        return NULL;
    (void)snprintf(url, head + 1u, "data:%s;base64,", type);
    (void)EVP_EncodeBlock((uint8_t *)url + head, content.ptr, (int)content.len);
    return url;
}
