using System.Collections.Immutable;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;
using Microsoft.Data.Sqlite;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Drivers;

namespace ShardedKv.Actors.Journals;

/// <summary>
/// Extends the Akka.Persistence.Sql journal with two guarantees that replicas need. It acknowledges nothing after a
/// failed sync, and it times out quickly if a PostgreSQL server does not respond.
/// </summary>
/// <param name="config">The plugin's section: <c>sharded-kv.journal.sqlite</c> or <c>.postgresql</c>.</param>
internal sealed class SqlJournal(Config config) : SqlWriteJournal(WithTimeouts(config))
{
    // This is below the circuit breaker's call-timeout, so that a dead connection is released before the calls queued
    // behind it time out.
    private const int SecondsMax = 5;

    private readonly string? _sqliteConnection =
        config.GetString("provider-name", "") == "SQLite.MS" ? config.GetString("connection-string") : null;

    private volatile Exception? _unsynced;

    /// <inheritdoc />
    /// <exception cref="InvalidOperationException">An earlier sync failed, so data that can be read may not be on
    /// disk.</exception>
    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        ThrowIfUnsynced();

        // The plugin reports no events if it is asked to start beyond the newest one, so the search starts at 0.
        return base.ReadHighestSequenceNrAsync(persistenceId, fromSequenceNr: 0, cancellationToken);
    }

    /// <inheritdoc />
    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        ThrowIfUnsynced();
        try
        {
            var rejections = await base.WriteMessagesAsync(messages, cancellationToken).ConfigureAwait(false);

            // Another write's sync may have failed meanwhile. A commit that follows a lost one is lost too.
            ThrowIfUnsynced();
            return rejections;
        }
        catch (Exception failure)
        {
            if (JournalFailures.StopReasonOf(failure) == StopCause.JournalNotSynced)
            {
                _unsynced ??= failure;
            }

            // If the rollback failed too, the plugin reports that failure first and the original cause second.
            throw failure is AggregateException { InnerExceptions: [_, var cause] } ? cause : failure;
        }
    }

    /// <summary>On Windows, pooled connections would keep a stopped node's directory from being moved or deleted.
    /// </summary>
    protected override void PostStop()
    {
        base.PostStop();
        if (OperatingSystem.IsWindows() && _sqliteConnection is not null)
        {
            using var connection = new SqliteConnection(_sqliteConnection);
            SqliteConnection.ClearPool(connection);
        }
    }

    /// <summary>
    /// Adds connection and command timeouts for PostgreSQL to the configuration, unless its connection string sets
    /// them.
    /// </summary>
    internal static Config WithTimeouts(Config config)
    {
        if (!config.GetString("provider-name", "").StartsWith("PostgreSQL", StringComparison.Ordinal))
        {
            return config;
        }

        // If a keyword appears twice, the last value wins.
        var connection = $"Timeout={SecondsMax};Command Timeout={SecondsMax};{config.GetString("connection-string")}";
        return config.WithText("connection-string", connection);
    }

    private void ThrowIfUnsynced()
    {
        if (_unsynced is { } failure)
        {
            throw new InvalidOperationException(
                "An earlier sync of this journal failed, so later writes may not be durable", failure);
        }
    }
}
