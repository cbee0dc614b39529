package org.rocksdb;

import java.util.Objects;
import org.rocksdb.util.StdErrLogger;

/**
 * Receives a database's log messages instead of the LOG file. It may be called on any thread, and
 * must not call a database. Exceptions that it throws go to the thread's uncaught exception
 * handler.
 */
public abstract class Logger extends RocksCallbackObject implements LoggerInterface {
  private volatile InfoLogLevel level;

  public Logger(InfoLogLevel level) {
    this.level = Objects.requireNonNull(level);
  }

  public Logger(Options options) {
    this(options.infoLogLevel());
  }

  public Logger(DBOptions options) {
    this(options.infoLogLevel());
  }

  protected abstract void log(InfoLogLevel level, String message);

  @Override
  public void setInfoLogLevel(InfoLogLevel level) {
    this.level = Objects.requireNonNull(level);
  }

  @Override
  public InfoLogLevel infoLogLevel() {
    return level;
  }

  @Override
  public long getNativeHandle() {
    return nativeHandle_;
  }

  @Override
  public final LoggerType getLoggerType() {
    return LoggerType.JAVA_IMPLEMENTATION;
  }

  static void attach(LoggerInterface logger, long options) throws RocksDBException {
    if (logger instanceof Logger) {
      install(logger, options);
    } else if (logger instanceof StdErrLogger) {
      install(
          new Logger(InfoLogLevel.DEBUG_LEVEL) {
            @Override
            protected void log(InfoLogLevel importance, String message) {
              ((StdErrLogger) logger).print(importance, message);
            }
          },
          options);
    } else {
      throw Errors.notSupported("the native logger " + logger.getClass().getName());
    }
  }

  /** Native code calls this. */
  final void receiveLine(int number, String line) {
    InfoLogLevel importance = InfoLogLevel.fromValue((byte) number);
    if (importance.compareTo(level) >= 0) {
      Callbacks.confined(() -> Callbacks.reporting(() -> log(importance, line)));
    }
  }

  private static native void install(Object logger, long options);
}
