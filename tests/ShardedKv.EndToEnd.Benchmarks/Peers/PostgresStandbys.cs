using System.Diagnostics;
using Npgsql;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Standbys of a PostgreSQL server, of which one must have synced a commit before it is answered.</summary>
internal sealed class PostgresStandbys(string primary, int count) : IDisposable
{
    // PostgreSQL refuses to run as root. The shell stops the standby at the end of its input, which comes at the latest
    // when this process ends.
    private const string Script = """
        binaries=$1 primary=$2 user=$3 folder=$(mktemp -d) as=
        if [ "$(id -u)" = 0 ]; then
          as="setpriv --reuid=65534 --regid=65534 --clear-groups"
          chown 65534:65534 "$folder"
        fi
        trap 'cd / && rm -rf "$folder"' EXIT
        cd "$folder" || exit 1
        $as "$binaries/pg_basebackup" -h "$primary" -U "$user" -D data -R -c fast --no-sync >&2 || exit 1
        $as "$binaries/postgres" -D data -k "$folder" -c listen_addresses= -c fsync=on > server.log 2>&1 &
        read -r _
        kill -QUIT $! && wait $!
        """;

    private const string Confirming =
        "select count(*) from pg_stat_replication where state = 'streaming' and sync_state = 'quorum'";

    private static readonly TimeSpan StartMax = TimeSpan.FromMinutes(1);

    private readonly List<Process> _shells = [];

    /// <summary>Completes when the primary reports that each standby can confirm commits.</summary>
    public async Task StartAsync()
    {
        if (count == 0)
        {
            return;
        }

        await using var server = NpgsqlDataSource.Create(primary);
        var binaries = await AskAsync(server, "select setting from pg_config where name = 'BINDIR'");
        await AskAsync(server, "alter system set synchronous_standby_names = 'ANY 1 (*)'");
        await AskAsync(server, "select pg_reload_conf()");
        var address = new NpgsqlConnectionStringBuilder(primary);
        string[] arguments = ["-c", Script, "sh", $"{binaries}", address.Host!, address.Username!];

        // They start one after the other, because the checkpoint of one base backup can end another.
        while (_shells.Count < count)
        {
            _shells.Add(Process.Start(new ProcessStartInfo("sh", arguments) { RedirectStandardInput = true })!);
            for (var since = Stopwatch.StartNew(); (long)(await AskAsync(server, Confirming))! < _shells.Count;)
            {
                if (since.Elapsed > StartMax || _shells.Exists(shell => shell.HasExited))
                {
                    throw new InvalidOperationException("PostgreSQL's standbys do not follow their primary.");
                }

                await Task.Delay(100);
            }
        }
    }

    public void Dispose()
    {
        foreach (var shell in _shells)
        {
            shell.StandardInput.Close();
            shell.WaitForExit();
            shell.Dispose();
        }
    }

    private static async Task<object?> AskAsync(NpgsqlDataSource server, string text)
    {
        await using var command = server.CreateCommand(text);
        return await command.ExecuteScalarAsync();
    }
}
