package org.rocksdb;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Receives the events of a database, one at a time and shortly after they happen. A listener may
 * call the database. Exceptions that it throws go to the thread's uncaught exception handler.
 */
public abstract class AbstractEventListener extends RocksCallbackObject implements EventListener {
  private final Set<EnabledEventCallback> enabled = EnumSet.noneOf(EnabledEventCallback.class);

  // The database that a thread is opening. Its first events may come before its Java object.
  private final ThreadLocal<CompletableFuture<RocksDB>> opening =
      ThreadLocal.withInitial(CompletableFuture::new);

  protected AbstractEventListener() {
    this(EnabledEventCallback.values());
  }

  protected AbstractEventListener(EnabledEventCallback... events) {
    Collections.addAll(enabled, events);
  }

  final void attachTo(long options) throws RocksDBException {
    if (enabled.contains(EnabledEventCallback.SHOULD_BE_NOTIFIED_ON_FILE_IO)
        && shouldBeNotifiedOnFileIO()) {
      throw Errors.notSupported("EventListener.shouldBeNotifiedOnFileIO");
    }
    EventReceiver.attach(new EventReceiver(this, enabled, opening.get()), options);
  }

  final void opened(RocksDB db) {
    opening.get().complete(db);
    opening.remove();
  }
}
