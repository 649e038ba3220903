namespace ShardedKv.Testing.Servers;

/// <summary>For tests of what a client says when its timeout has run out.</summary>
/// <remarks>Such a test needs a real timeout, which must last until the request has reached the server, or until the
/// answer has come back. No short timeout always does: the first request of a process compiles much code, and the
/// machine may be busy. A long one would make every run slow. So the timeout grows only when it has to.</remarks>
public static class ShortTimeout
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan Last = TimeSpan.FromSeconds(16);

    /// <summary>Makes the call, and repeats it with twice the timeout for as long as that was too short.</summary>
    /// <param name="wasTooShort">Recognizes the one result that the client rightly gives in that case. Every other
    /// result is returned for the test to judge, and so is that of the longest timeout.</param>
    public static async Task<T> RunAsync<T>(Func<TimeSpan, Task<T>> call, Func<T, bool> wasTooShort)
    {
        for (var timeout = First; ; timeout *= 2)
        {
            var result = await call(timeout);
            if (timeout >= Last || !wasTooShort(result))
            {
                return result;
            }
        }
    }

    /// <summary>Whether this is a client's own account of a node that has not answered in time.</summary>
    public static bool IsSilence(string message) => message.Contains("no answer within", StringComparison.Ordinal);

    /// <summary>The timeout as <c>skv</c> takes it.</summary>
    public static string AsOption(TimeSpan timeout) => $"{timeout.TotalMilliseconds}ms";
}
