// What a program gets from rocksdb/db.h and most other headers. The remaining
// names come only from their own headers, because programs may define them too.
#pragma once

#include <rocksdb/lissom/db_details.h>
#include <rocksdb/lissom/indexed_batch.h>
#include <rocksdb/lissom/option_loading.h>
#include <rocksdb/lissom/sst_files.h>
#include <rocksdb/lissom/tickers.h>
#include <rocksdb/lissom/version.h>
