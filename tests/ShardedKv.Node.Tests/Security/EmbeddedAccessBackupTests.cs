using System.Security.Cryptography;
using ShardedKv.Actors.Administration;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Testing.Processes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Security;

/// <summary>Which backups have users, and how a cluster without an HTTP server restores them.</summary>
public sealed class EmbeddedAccessBackupTests : IDisposable
{
    private static readonly Key Greeting = Key.FromText("greeting");

    private static readonly AccessState Secured = AccessState.Empty with
    {
        IsLoginRequired = true,
        SigningKey = [1, 2, 3],
        Users = [new("root", "id", "stamp", ["admin"], "b2xk")],
    };

    private readonly TestFolder _folder = new();

    private string Target => _folder.Sub("target");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_backup_that_is_not_encrypted_has_users_only_on_request()
    {
        await using var cluster = await StartSecuredAsync("");
        var backups = cluster[0].Extension.Operator;

        BackupInfo[] made =
        [
            await backups.BackUpAsync(),
            await backups.BackUpAsync(new() { Users = true }),
            await backups.BackUpAsync(),
            await backups.BackUpAsync(new() { Directory = _folder.Sub("without") }),
            await backups.BackUpAsync(new() { Directory = _folder.Sub("with"), Users = true }),
        ];
        var listed = await backups.ListBackupsAsync(limit: 3);

        Assert.Equal([false, true, false, false, true], made.Select(backup => backup.HasUsers));
        Assert.Equal([false, true, false], listed.Select(backup => backup.HasUsers));
    }

    [Fact]
    public async Task A_setting_puts_users_into_points_that_are_not_encrypted()
    {
        await using var cluster = await StartSecuredAsync("unencrypted-users = on");

        Assert.True((await cluster[0].Extension.Operator.BackUpAsync()).HasUsers);
    }

    [Fact]
    public async Task An_encrypted_point_has_users_and_they_are_restored_only_on_request()
    {
        var (key, single) = (_folder.Sub("key"), _folder.Sub("single"));
        await File.WriteAllTextAsync(key, RandomNumberGenerator.GetHexString(64));
        await using (var lost = await StartSecuredAsync($"encryption-key-file = \"{key}\""))
        {
            Assert.Null((await lost[0].Extension.Operator.BackUpAsync()).Warning);
            var plain = await lost[0].Extension.Operator.BackUpAsync(new() { Directory = single });
            Assert.StartsWith("This backup is not encrypted", plain.Warning, StringComparison.Ordinal);
        }

        await using var cluster = await StartAsync("");
        var (node, backups) = (cluster[0].Extension, cluster[0].Extension.Operator);
        var options = new RestoreOptions { From = new() { Target = Target, EncryptionKeyFile = key } };

        var refusal = await Assert.ThrowsAsync<BackupException>(
            () => backups.RestoreAsync(new() { From = new() { Target = single }, Users = true }));
        Assert.Contains("has no users", refusal.Message, StringComparison.Ordinal);
        Assert.IsType<NotFound>(await cluster[0].Store.AskAsync(new Get(Greeting)));

        var keysOnly = await backups.RestoreAsync(options);
        Assert.Contains("RestoreOptions.Users", Assert.Single(keysOnly.Warnings), StringComparison.Ordinal);
        Assert.Equal(0, node.Access.Current!.Value.Version);

        var whole = await backups.RestoreAsync(options with { Users = true });
        var restored = AccessState.Decode(node.Access.Current!.Value.Content);
        Assert.Equal(AccessRestore.Warning, whole.Warnings[0]);
        Assert.Equal(SavedAccess.Write(Secured), SavedAccess.Write(restored));
        Assert.Equal(AccessState.SigningKeyBytes, restored.SigningKey.Length);
    }

    private static async Task<KvTestCluster> StartAsync(string backup)
    {
        var cluster = await KvTestCluster.StartAsync(nodes: 1, options =>
        {
            (options.Shards, options.Groups) = (2, 1);
            options.Config = $"sharded-kv.backup {{\n{backup.Replace('\\', '/')}\n}}";
        });
        await SecuredNodes.UntilAsync(() =>
            Task.FromResult(cluster[0].Extension.Access.Current is not null));
        return cluster;
    }

    private async Task<KvTestCluster> StartSecuredAsync(string settings)
    {
        var cluster = await StartAsync($"target = \"{Target}\"\ninterval = 36500d\n{settings}");
        await cluster[0].Store.AskAsync(new Put(Greeting, "hello"u8.ToArray()));
        var outcome = await cluster[0].Extension.Access.ReplaceAsync(0, Secured.Encode(), SecuredNodes.Patience);
        Assert.Equal(ReplaceOutcome.Applied, outcome);
        return cluster;
    }
}
