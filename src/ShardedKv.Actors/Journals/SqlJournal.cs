using System.Collections.Immutable;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql.Journal;
using Microsoft.Data.Sqlite;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Life;

namespace ShardedKv.Actors.Journals;

/// <summary>Akka.Persistence.Sql's journal, with what replicas need beyond it: after a failed sync nothing is acknowledged any more, and a server that does not
/// answer fails a write before others have waited for it too long.</summary>
/// <param name="config">The plugin's section: <c>sharded-kv.journal.sqlite</c> or <c>.postgresql</c>.</param>
internal sealed class SqlJournal(Config config) : SqlWriteJournal(Bounded(config))
{
    // Below the circuit breaker's call-timeout: a connection that is dead frees its place before the calls behind it have waited too long.
    private const int SecondsMax = 5;

    private readonly string? _sqliteConnection =
        config.GetString("provider-name", "") == "SQLite.MS" ? config.GetString("connection-string") : null;

    private volatile Exception? _unsynced;

    /// <inheritdoc />
    /// <exception cref="InvalidOperationException">A sync failed: what reads back may be on no disk.</exception>
    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        ThrowIfUnsynced();

        // Asked from beyond the newest event, the plugin says that there is none.
        return base.ReadHighestSequenceNrAsync(persistenceId, fromSequenceNr: 0, cancellationToken);
    }

    /// <inheritdoc />
    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        ThrowIfUnsynced();
        try
        {
            var rejections = await base.WriteMessagesAsync(messages, cancellationToken).ConfigureAwait(false);

            // A commit that lies behind one that reached no disk is lost with it.
            ThrowIfUnsynced();
            return rejections;
        }
        catch (Exception failure)
        {
            if (JournalFailures.EndOf(failure) == LifeEnd.JournalNotSynced)
            {
                _unsynced ??= failure;
            }

            // Where the rollback failed as well, the plugin names it first and what it was for last.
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

    /// <summary>The section, with bounds on how long PostgreSQL may not answer, unless its connection string has them.</summary>
    internal static Config Bounded(Config config)
    {
        if (!config.GetString("provider-name", "").StartsWith("PostgreSQL", StringComparison.Ordinal))
        {
            return config;
        }

        // Of a keyword that comes twice the last one counts.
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
