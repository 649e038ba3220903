using Akka.Configuration;
using Npgsql;
using ShardedKv.Actors.Journals;

namespace ShardedKv.Actors.Tests.Journals;

/// <summary>How long a PostgreSQL journal waits for a server that does not answer.</summary>
public sealed class SqlJournalTests
{
    [Theory]
    [InlineData("Host=db;Database=n1", 5, 5)]
    [InlineData("Host=db;Database=n1;Timeout=15;Command Timeout=30", 15, 30)]
    [InlineData("host=db;commandtimeout=7", 5, 7)]
    [InlineData("Host=db;Password=\"a;b\"", 5, 5)]
    public void Connections_give_up_in_time_unless_they_are_told_otherwise(string own, int timeout, int commandTimeout)
    {
        var section = new Dictionary<string, object> { ["provider-name"] = "PostgreSQL.15", ["connection-string"] = own };

        var bounded = new NpgsqlConnectionStringBuilder(
            SqlJournal.WithTimeouts(ConfigurationFactory.FromObject(section)).GetString("connection-string"));

        Assert.Equal((timeout, commandTimeout), (bounded.Timeout, bounded.CommandTimeout));
        Assert.Equal(new NpgsqlConnectionStringBuilder(own) { Timeout = timeout, CommandTimeout = commandTimeout }, bounded);
    }
}
