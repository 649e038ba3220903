using System.Text;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Tests.Security;

/// <summary>What a backup has of users, and how they join those that a cluster has.</summary>
public sealed class AccessRestoreTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly byte[] NewKey = [9, 9, 9];
    private static readonly User Root = new("root", "old-root", "stamp", ["admin"], "b2xk");
    private static readonly User Ann = new("ann", "old-ann", "stamp", ["shop"]);
    private static readonly Role Shop = new("shop", Permissions.None, [new([1], KeyRights.Read)]);

    private static readonly AccessState Lost = new(
        true, [1, 2, 3], [Root, Ann], [Shop], [Token("r", "root"), Token("a", "ann")], [new("session", Now)],
        new("stamp", "https://login.example", "skv", "sub", "groups", [new("sales", "shop")]));

    [Fact]
    public void A_backup_has_nothing_of_sessions()
    {
        var saved = SavedAccess.Read(SavedAccess.Write(Lost));

        Assert.Empty(saved.SigningKey);
        Assert.Empty(saved.Logouts);
        Assert.Equal(["", ""], saved.Users.Select(user => user.Stamp));
    }

    [Fact]
    public void An_empty_cluster_gets_everything_with_a_new_key_and_a_repetition_changes_nothing()
    {
        var restored = Restore(Lost).Apply(AccessState.Empty, Now);

        Assert.Equal(SavedAccess.Write(Lost), SavedAccess.Write(restored));
        Assert.Equal(NewKey, restored.SigningKey);
        Assert.Equal(restored.Encode(), Restore(Lost).Apply(restored, Now).Encode());
    }

    [Fact]
    public void What_the_backup_lacks_stays_including_the_need_to_log_in()
    {
        var restored = Restore(AccessState.Empty).Apply(Lost, Now);

        Assert.Equal(SavedAccess.Write(Lost), SavedAccess.Write(restored));
    }

    [Fact]
    public void Only_overwriting_replaces_a_user_and_its_tokens_do_not_pass_to_the_restored_one()
    {
        var cluster = AccessState.Empty with
        {
            Users = [new("root", "new-root", "stamp", ["shop"])],
            Roles = [Shop with { RateLimit = 5 }],
            Tokens = [Token("weak", "root")],
            Provider = Lost.Provider! with { Audience = "other" },
        };

        var refusal = Assert.Throws<BackupException>(() => Restore(Lost).Apply(cluster, Now));
        var restored = (Restore(Lost) with { Overwrite = true }).Apply(cluster, Now);

        Assert.Contains("the user 'root', the role 'shop', the provider.", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(SavedAccess.Write(Lost), SavedAccess.Write(restored));
    }

    [Theory]
    [InlineData("root", "own r a")]
    [InlineData("ann", "own r")]
    public void The_caller_stays_and_gets_only_the_tokens_of_an_administrator(string name, string tokens)
    {
        var caller = new User(name, "new-id", "new", ["admin"], "bmV3");
        var cluster = AccessState.Empty with { Users = [caller], Tokens = [Token("own", name)] };

        var restored = (Restore(Lost) with { Caller = name }).Apply(cluster, Now);

        Assert.Equal(caller, restored.FindUser(name));
        Assert.Equal(tokens.Split(' '), restored.Tokens.Select(token => token.Id));
    }

    [Fact]
    public void A_restore_that_leaves_no_administrator_who_can_log_in_is_refused()
    {
        var onlyByToken = Lost with { Users = [Root with { PasswordHash = null }, Ann] };
        var demoting = Restore(AccessState.Empty with { Users = [Root with { Roles = [] }] }) with { Overwrite = true };

        Assert.True(Restore(onlyByToken).Apply(AccessState.Empty, Now).IsLoginRequired);
        Assert.Throws<BackupException>(() => Restore(onlyByToken).Apply(AccessState.Empty, Now.AddDays(2)));
        Assert.Throws<BackupException>(() => demoting.Apply(Lost with { IsLoginRequired = false }, Now));
    }

    [Fact]
    public void Names_that_differ_only_in_capital_letters_are_refused()
    {
        var cluster = AccessState.Empty with { Users = [new("Ann", "id", "stamp", [])] };

        var refusal = Assert.Throws<BackupException>(() => Restore(Lost).Apply(cluster, Now));

        Assert.Contains("'Ann'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Expired_tokens_are_left_out_if_the_room_is_needed()
    {
        var many = Lost with { Tokens = [.. Enumerable.Range(0, 6_000).Select(id => Token($"{id}", "ann"))] };

        Assert.Throws<BackupException>(() => Restore(many).Apply(AccessState.Empty, Now));
        Assert.Empty(Restore(many).Apply(AccessState.Empty, Now.AddDays(2)).Tokens);
    }

    [Theory]
    [InlineData("\"name\":\"root\"", "\"name\":\"root\",\"disabled\":true")]
    [InlineData("\"name\":\"root\"", "\"name\":null")]
    [InlineData("\"users\":[", "\"users\":[null,")]
    [InlineData("\"users\":[", "\"users\":[{\"name\":\"ann\",\"id\":\"\",\"stamp\":\"\",\"roles\":[]},")]
    [InlineData("\"roles\":[\"shop\"]", "\"roles\":[\"other\"]")]
    [InlineData("\"roles\":[\"shop\"]", "\"roles\":null")]
    [InlineData("\"roles\":[{", "\"roles\":[{\"name\":\"admin\",\"permissions\":0,\"grants\":[]},{")]
    [InlineData("\"grants\":[", "\"grants\":[null,")]
    [InlineData("\"id\":\"a\"", "\"id\":\"r\"")]
    [InlineData("\"user\":\"ann\"", "\"user\":\"bob\"")]
    [InlineData("b2xk", "no hash!")]
    [InlineData("https:", "http:")]
    public void Content_that_a_node_could_not_enforce_is_refused(string sound, string faulty)
    {
        var text = Encoding.UTF8.GetString(SavedAccess.Write(Lost)).Replace(sound, faulty, StringComparison.Ordinal);

        var refusal = Assert.Throws<BackupException>(() => SavedAccess.Read(Encoding.UTF8.GetBytes(text)));

        Assert.Equal(BackupFailure.Damaged, refusal.Failure);
    }

    private static ApiToken Token(string id, string user) => new(id, user, new byte[32], Now.AddDays(1));

    private static AccessRestore Restore(AccessState source) =>
        new(SavedAccess.Read(SavedAccess.Write(source)), false, NewKey, "new");
}
