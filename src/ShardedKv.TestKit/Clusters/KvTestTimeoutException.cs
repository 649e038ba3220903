namespace ShardedKv.TestKit;

/// <summary>
/// A test cluster did not reach a state in time. The message says what was expected and what was found.
/// </summary>
public sealed class KvTestTimeoutException : TimeoutException
{
    /// <summary>Creates an exception with a default message.</summary>
    public KvTestTimeoutException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    public KvTestTimeoutException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with a message and the exception that the last check of the state threw.</summary>
    public KvTestTimeoutException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
