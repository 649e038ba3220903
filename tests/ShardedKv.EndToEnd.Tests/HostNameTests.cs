using System.Diagnostics;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Nodes that know each other by host names, whose addresses change.</summary>
public sealed class HostNameTests
{
    [Trait("Category", "Long")]
    [SkippableFact]
    public async Task Nodes_that_return_at_new_addresses_find_each_other_once_their_names_resolve_anew()
    {
        Skip.IfNot(HasMountNamespaces(), "a hosts file of its own needs root on Linux");
        using var folder = new TestFolder();
        var (hosts, program, ports) = (folder.Sub("hosts"), folder.Sub("skv"), FreePorts.Blocks(2));
        File.WriteAllText(program, $"""
            #!/bin/sh
            exec unshare --mount sh -c 'mount --bind {hosts} /etc/hosts && exec "$0" "$@"' {SkvProcess.Program} "$@"
            """);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        await using var first = Node(1);
        await using var second = Node(2);
        using var status = new StatusClient(() => first.Output + second.Output);
        Resolve(subnet: 1);
        Start(subnet: 1);
        await status.WaitForAsync(first.Address, "the cluster has formed", StatusClient.HasLeaders);
        await Task.WhenAll(first.KillAsync(), second.KillAsync());

        Start(subnet: 2);
        foreach (var node in new[] { first, second })
        {
            await status.WaitForAsync(node.Address, "one is missing", all => all.Nodes.Any(row => !row.Reachable));
        }

        Resolve(subnet: 2);

        await status.WaitForAsync(first.Address, "the cluster is back", StatusClient.HasLeaders);
        await first.WritesAsync();

        TestNode Node(int n) => new($"n{n}", folder.Sub($"n{n}"), ports.Http + n - 1, ports.Remote, $$"""
            sharded-kv { groups = 1, shards = 4, peer.hello-interval = 300ms }
            sharded-kv.bootstrap.nodes = ["n1@n1.test:{{ports.Remote}}", "n2@n2.test:{{ports.Remote}}"]
            akka.remote.dot-netty.tcp { hostname = ${OWN_ADDRESS}, public-hostname = "n{{n}}.test" }
            """)
        { Program = program };

        void Resolve(int subnet) => File.WriteAllText(
            hosts, $"127.0.{subnet}.1 n1.test\n127.0.{subnet}.2 n2.test\n{File.ReadAllText("/etc/hosts")}");

        void Start(int subnet)
        {
            first.Environment["OWN_ADDRESS"] = $"127.0.{subnet}.1";
            second.Environment["OWN_ADDRESS"] = $"127.0.{subnet}.2";
            first.Start();
            second.Start();
        }
    }

    private static bool HasMountNamespaces()
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
        {
            return false;
        }

        using var probe = Process.Start("sh", ["-c", "unshare --mount true 2>/dev/null"]);
        probe.WaitForExit();
        return probe.ExitCode == 0;
    }
}
