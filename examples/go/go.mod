module quickstart

go 1.27

require github.com/linxGnu/grocksdb v1.11.1
