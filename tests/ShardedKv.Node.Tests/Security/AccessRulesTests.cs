using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Audit;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Security.Identities;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Node.Tests.Security;

public sealed class AccessRulesTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    private static readonly AccessState Secured = AccessState.Empty with
    {
        IsLoginRequired = true,
        Users = [new User("root", "id", "stamp", ["admin"], "hash")],
    };

    [Fact]
    public void A_granted_range_has_only_granted_keys()
    {
        byte[] letters = [0, 1, 254, 255];
        byte[][] prefixes =
            [.. letters.SelectMany(first => letters.Select(last => new[] { first, last }).Append([first]))];
        Key[] keys = [.. prefixes.SelectMany(start => new[] { Key.Of(start), Key.Of((byte[])[.. start, 7]) })];
        Key?[] bounds = [null, .. keys];
        foreach (var prefix in prefixes)
        {
            var rights = new Rights(Permissions.None, [new Grant(prefix, KeyRights.Read)]);
            var granted = bounds.SelectMany(from => bounds.Select(to => new KeyRange(from, to))).Where(Allows);

            Assert.True(Allows(KeyRange.Prefix(Key.Of(prefix))));
            Assert.False(Allows(ReservedKeys.Range));
            Assert.DoesNotContain(
                granted, range => keys.Any(key => range.Contains(key) && !key.Span.StartsWith(prefix)));

            bool Allows(KeyRange range) => rights.Missing(Touch.OfRange(range, Access.Read)) == KeyRights.None;
        }
    }

    [Fact]
    public void The_last_administrator_cannot_be_locked_out()
    {
        Func<AccessState, AccessState>[] changes =
        [
            state => UserChanges.Delete(state, "root"),
            state => UserChanges.Change(state, new() { Name = "root", RemoveRoles = ["admin"] }, null, ""),
            state => UserChanges.Change(state, new() { Name = "root", RemovePassword = true }, null, ""),
        ];

        Assert.All(changes, change => Assert.Throws<RefusalException>(() => Apply(Secured, change)));
    }

    [Fact]
    public void An_expired_token_is_no_way_for_the_last_administrator_to_log_in()
    {
        var state = Secured with { Tokens = [Token("expired", days: -1)] };

        Assert.Throws<RefusalException>(() => Apply(
            state, before => UserChanges.Change(before, new() { Name = "root", RemovePassword = true }, null, "")));
    }

    [Fact]
    public void A_token_that_was_accepted_ends_at_its_expiry()
    {
        var (token, secret) = ApiTokens.Issue(new() { User = "root", ExpiresAfterMs = 1_000 }, Now);
        var directory = new AccessDirectory(1, UserChanges.AddToken(Secured, token), alwaysRequiresLogin: false);
        var caller = directory.Resolve(ApiTokens.Check(secret, directory), Now);

        Assert.Null(ApiTokens.Check(secret + "x", directory));
        Assert.Equal(Permissions.All, directory.Refresh(caller, Now.AddMilliseconds(999)).Rights.Permissions);
        Assert.True(directory.Refresh(caller, Now.AddSeconds(1)).Rights.IsEmpty);
    }

    [Fact]
    public async Task The_audit_file_keeps_four_older_files()
    {
        using var folder = new TestFolder();
        await using (var file = new AuditFile(folder.Sub("audit"), Assert.Fail, bytesMax: 1))
        {
            Enumerable.Range(1, 7).ToList().ForEach(line => file.Write($"{line}"));
        }

        var files = Directory.GetFiles(folder.Path).Order(StringComparer.Ordinal);
        Assert.Equal("7\n6\n5\n4\n3\n", string.Concat(files.Select(File.ReadAllText)));
    }

    private static AccessState Apply(AccessState state, Func<AccessState, AccessState> change) =>
        AccessRules.Apply(state, change, Now);

    private static ApiToken Token(string id, int days) => new(id, "root", new byte[32], Now.AddDays(days));
}
