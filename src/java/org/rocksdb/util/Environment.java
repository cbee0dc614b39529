package org.rocksdb.util;

import java.io.FileInputStream;
import java.io.IOException;
import java.util.Locale;
import java.util.Scanner;

/** Reports which system the program is running on, and how RocksDB names its libraries there. */
public class Environment {
  private static boolean has(String property, String part) {
    return System.getProperty(property).toLowerCase(Locale.ROOT).contains(part);
  }

  /** Returns whether this process uses musl, not merely whether musl is installed. */
  public static boolean isMuslLibc() {
    try (Scanner maps = new Scanner(new FileInputStream("/proc/self/maps"), "ISO-8859-1")) {
      return maps.findWithinHorizon("/ld-musl-", 0) != null;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns RocksDB's name for a native library. This jar contains no file with that name. */
  public static String getJniLibraryName(String name) {
    if (isMac()) {
      return name + (isAarch64() ? "jni-osx-arm64" : "jni-osx-x86_64");
    }
    return name
        + (isAarch64() ? "jni-linux-aarch64" : "jni-linux64")
        + (isMuslLibc() ? "-musl" : "");
  }
}
