using System.Security.Cryptography;
using System.Text;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>Checks passwords, remembers right ones, and slows down wrong ones. Any thread.</summary>
/// <remarks>It counts by user name and client address together, so a stranger cannot lock a user out from elsewhere.
/// Names that do not exist are treated like those that do.</remarks>
/// <param name="verify">As <see cref="PasswordHashes.Verify"/>.</param>
internal sealed class PasswordChecks(HashQueue queue, Func<string?, string, bool> verify, TimeProvider time)
{
    public const int FreeFailures = 5;

    /// <summary>Only a check that gets its hash adds an entry, so filling them all takes about an hour.</summary>
    private const int EntriesMax = 8_192;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FailuresCountFor = TimeSpan.FromMinutes(15);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Name, string Client), Attempts> _attempts = [];
    private readonly byte[] _digestKey = RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes);

    /// <param name="hash">The user's stored hash; null if there is none.</param>
    /// <param name="retryAfter">Set if there is no result.</param>
    /// <returns>Whether the password is right, or null if it is not checked now.</returns>
    public Task<bool>? TryCheck(string name, string password, string? hash, string client, out TimeSpan retryAfter)
    {
        // With the hash in it, a remembered password stops matching when the user gets a new one.
        var digest = HMACSHA256.HashData(_digestKey, Encoding.UTF8.GetBytes($"{hash}:{password}"));
        lock (_lock)
        {
            var attempts = _attempts.GetValueOrDefault((name, client)) ?? new Attempts();
            retryAfter = PauseLeft(attempts);
            if (attempts.Running is { Result.IsCompleted: false } running && Same(running.Digest, digest))
            {
                return running.Result;
            }

            // The pause comes before the remembered password, or guesses could be tried against that at full speed.
            if (retryAfter > TimeSpan.Zero)
            {
                return null;
            }

            if (Same(attempts.Right, digest))
            {
                return Task.FromResult(true);
            }

            // A check counts as a failure until it succeeds, so that sending many at once gains nothing.
            (attempts.Failures, attempts.FailedAt) = (RecentFailures(attempts) + 1, time.GetTimestamp());
            retryAfter = FirstPause;
            if (queue.TryRun(client, () => Finish(attempts, digest, verify(hash, password))) is not { } result)
            {
                return null;
            }

            attempts.Running = (digest, result);
            Remember((name, client), attempts);
            return result;
        }
    }

    private static bool Same(byte[] one, byte[] other) => CryptographicOperations.FixedTimeEquals(one, other);

    private int RecentFailures(Attempts attempts) =>
        time.GetElapsedTime(attempts.FailedAt) < FailuresCountFor ? attempts.Failures : 0;

    private TimeSpan PauseLeft(Attempts attempts) => attempts.Failures < FreeFailures
        ? TimeSpan.Zero
        : (FirstPause * Math.Min(Math.Pow(2, attempts.Failures - FreeFailures), PauseMax / FirstPause))
            - time.GetElapsedTime(attempts.FailedAt);

    private bool Finish(Attempts attempts, byte[] digest, bool isRight)
    {
        lock (_lock)
        {
            attempts.FailedAt = time.GetTimestamp();
            if (isRight)
            {
                (attempts.Right, attempts.Failures) = (digest, 0);
            }
        }

        return isRight;
    }

    private void Remember((string Name, string Client) key, Attempts attempts)
    {
        if (_attempts.TryAdd(key, attempts) && _attempts.Count > EntriesMax)
        {
            _attempts.Remove(_attempts.MinBy(entry => entry.Value.FailedAt).Key);
        }
    }

    private sealed class Attempts
    {
        public int Failures { get; set; }

        public long FailedAt { get; set; }

        /// <summary>The digest of the password that was right; empty if none was.</summary>
        public byte[] Right { get; set; } = [];

        /// <summary>The latest check. Requests with the same password share it.</summary>
        public (byte[] Digest, Task<bool> Result)? Running { get; set; }
    }
}
