// A first program in Go. grocksdb is linked with liblissom-rocksdb, as docs/c-go-rust.md
// describes. The argument is the directory of the database.
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/linxGnu/grocksdb"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: quickstart DIRECTORY")
	}
	if err := run(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func run(path string) error {
	options := grocksdb.NewDefaultOptions()
	defer options.Destroy()
	options.SetCreateIfMissing(true)
	db, err := grocksdb.OpenDb(options, path)
	if err != nil {
		return err
	}
	defer db.Close()

	// A synced write survives a power cut.
	synced := grocksdb.NewDefaultWriteOptions()
	defer synced.Destroy()
	synced.SetSync(true)
	if err := db.Put(synced, []byte("otter"), []byte("eats urchins")); err != nil {
		return err
	}
	if err := db.Put(synced, []byte("urchin"), []byte("eats kelp")); err != nil {
		return err
	}

	reading := grocksdb.NewDefaultReadOptions()
	defer reading.Destroy()
	diet, err := db.GetBytes(reading, []byte("otter"))
	if err != nil {
		return err
	}
	fmt.Printf("The otter %s.\n", diet)

	// Keys come in order. An error ends the loop, too, so ask for it afterwards.
	it := db.NewIterator(reading)
	defer it.Close()
	for it.SeekToFirst(); it.Valid(); it.Next() {
		fmt.Printf("%s: %s\n", it.Key().Data(), it.Value().Data())
	}
	return it.Err()
}
