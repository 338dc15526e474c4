package kr.kafka;

/** Failure of {@code kr}, with its message. */
public final class KrException extends RuntimeException {
    private static final long serialVersionUID = 1;

    KrException(String message) {
        super(message);
    }

    KrException(String message, Throwable cause) {
        super(message + ": " + cause, cause);
    }
}
