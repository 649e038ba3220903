using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Cli.Up;
using ShardedKv.Core.Configurations;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>Commands that someone else runs in the directories of a node, whose user and group are 4001.</summary>
public sealed class OtherUserTests : IDisposable
{
    private readonly Skv _skv = new();

    private string Data => Path.Combine(_skv.Folder, "data");

    public void Dispose() => _skv.Dispose();

    [SkippableFact]
    public async Task A_repair_by_root_leaves_the_node_its_files_and_gives_it_nothing_else()
    {
        await CreateDamagedNodeAsync();
        await BashAsync("touch secret data/notes; ln -s ../secret data/link; chown -h 4001 data/link");

        await BashAsync("umask 077; skv repair data");

        Assert.True(File.Exists(Path.Combine(Data, "stores/g1-r1/store.withdrawn")));
        Assert.Equal("./data/notes\n./secret\n", await BashAsync("find . -mindepth 1 ! -user 4001 | sort"));
    }

    [SkippableFact]
    public async Task A_repair_by_a_member_of_the_nodes_group_shares_its_files_with_that_group()
    {
        await CreateDamagedNodeAsync();
        await BashAsync("chmod -R g+rwX data");

        await BashAsync($"umask 077; {await AsUserAsync(4002)} repair data");

        Assert.Equal("4001 660\n4001 660\n", await BashAsync("find data -user 4002 -printf '%G %m\\n'"));
    }

    [SkippableFact]
    public async Task A_node_or_a_local_cluster_that_root_has_run_leaves_its_files_to_the_usual_user()
    {
        RequireRoot();
        await BashAsync("install -d -o 4001 data up");

        DataDirectory.Open(Data, new NodeName("n1")).Dispose();
        UpDirectory.Open(new UpSettings(
            Path.Combine(_skv.Folder, "up"), 1, 1, "1", System.Net.IPAddress.Loopback, 1, 2, [], false)).Dispose();

        Assert.Equal("", await BashAsync("find data up ! -user 4001"));
    }

    [SkippableFact]
    public async Task A_node_that_root_has_run_leaves_its_audit_file_and_backups_to_the_usual_user()
    {
        RequireRoot();
        var ports = FreePorts.Blocks(1);
        _skv.Write("n1.conf", $$"""
            sharded-kv {
              node { name = n1, data-directory = "own/data" }
              http.port = {{ports.Http}}
              bootstrap.nodes = ["n1@127.0.0.1:{{ports.Remote}}"]
              shards = 2
              security.audit-file = "own/audit.log"
              backup { target = "{{_skv.Folder}}/own/backups", interval = 1s }
            }
            akka.remote.dot-netty.tcp.port = {{ports.Remote}}
            """);

        // A supervised node stops in order when its input ends.
        await BashAsync("""
            install -d -o 4001 own own/data
            until [ -n "$(find own/backups/points -type f 2> /dev/null)" ] || [ $SECONDS -gt 25 ]; do sleep 0.1; done \
              | skv node --config n1.conf --supervised
            """);

        Assert.Equal("own/audit.log\nown/backups/points\n", await BashAsync("ls -d own/audit.log own/backups/points"));
        Assert.Equal("", await BashAsync("find own ! -user 4001"));
    }

    [SkippableFact]
    public async Task A_node_that_cannot_read_a_file_of_its_stores_names_the_remedy_at_its_start()
    {
        RequireRoot();
        var ports = FreePorts.Blocks(1);
        _skv.Write("n1.conf", $$"""
            sharded-kv {
              node { name = n1, data-directory = data }
              http.port = {{ports.Http}}
              bootstrap.nodes = ["n1@127.0.0.1:{{ports.Remote}}"]
            }
            akka.remote.dot-netty.tcp.port = {{ports.Remote}}
            """);
        DataDirectory.Open(Data, new NodeName("n1")).Dispose();
        await BashAsync("chown -R 4001 .; umask 077; touch data/stores/left data/LOCK.pid");

        var (code, _, error) = await _skv.BashAsync($"{await AsUserAsync(4001)} node --config n1.conf");

        Assert.Equal(7, code);
        Assert.Contains("stores/left' belongs to user 0", error, StringComparison.Ordinal);
        Assert.Contains("chown -R", error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Certificates_that_root_writes_stay_readable_for_the_node_but_the_authoritys_key_does_not()
    {
        RequireRoot();
        await BashAsync("install -d -o 4001 certificates");
        var certificates = new CertificateDirectory(Path.Combine(_skv.Folder, "certificates"));
        certificates.CreateAuthority();
        await BashAsync("chown 4001 certificates/authority.pem; chmod 600 certificates/authority.pem");

        certificates.RenewAuthority();
        await BashAsync("umask 077; skv cert node n1 --host localhost");

        Assert.Equal(
            "authority.key 0 600\nauthority.pem 4001 600\nnode-n1.key 4001 600\nnode-n1.pem 0 644\n",
            await BashAsync("cd certificates; stat -c '%n %u %a' *"));
    }

    private static void RequireRoot() =>
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "other users need root on Linux");

    /// <summary>A repair writes its journal's segment anew, and a mark beside its store.</summary>
    private async Task CreateDamagedNodeAsync()
    {
        RequireRoot();
        var small = new SegmentedLogOptions { SegmentBytes = 64 * 1024, WriteBytesMax = 1024 };
        using (var log = SegmentedLog.Open(Path.Combine(Data, "journal"), small))
        {
            await log.AppendAsync([new LogWrite("a", [new LogEvent(1, new byte[1], new byte[1])])]);
        }

        await BashAsync(
            "mkdir -p data/stores/g1-r1; echo damaged > data/stores/g1-r1/store.current; touch data/LOCK; "
            + "chown -R 4001:4001 data");
    }

    /// <returns>The beginning of a command line that runs skv as this user, who is also in the node's group.</returns>
    private async Task<string> AsUserAsync(int user)
    {
        var skv = $"setpriv --reuid {user} --regid {user} --groups 4001 {SkvProcess.Program}";
        Skip.If((await _skv.BashAsync($"chmod 755 .; {skv} --version")).Code != 0, "other users cannot run this build");
        return skv;
    }

    private async Task<string> BashAsync(string line)
    {
        var (code, output, error) = await _skv.BashAsync(line);
        Assert.True(code == 0, $"'{line}' ended with {code}: {error}");
        return output;
    }
}
