using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ShardedKv.TestKit;

namespace ShardedKv.Client.Tests.Values;

/// <summary>An older release of an application changes what a newer one has stored.</summary>
public sealed class SharedValueTests
{
    private static readonly KvIndex<OldUser, string> ByName = new("name", user => user.Name);
    private static readonly KvCollection<OldUser> OldUsers = new("users", ByName);
    private static readonly KvCollection<NewUser> NewUsers =
        new("users", new KvIndex<NewUser, string>("name", user => user.Name));

    private readonly KvTestRegion _store = new();

    [Theory, InlineData("update"), InlineData("transaction"), InlineData("two puts"), InlineData("replace")]
    public async Task An_update_keeps_what_its_type_does_not_know(string way)
    {
        var revision = await _store.PutAsync("k", new NewUser("Ann", "555"));

        await (way switch
        {
            "update" => _store.UpdateAsync<OldUser>("k", user => user! with { Name = "Bea" }),
            "replace" => _store.TryReplaceAsync("k", new OldUser("Bea"), revision),
            _ => _store.TransactAsync(async transaction =>
            {
                var user = await transaction.GetAsync<OldUser>("k");
                transaction.Put("k", user! with { Name = way == "two puts" ? "first" : "Bea" });
                if (way == "two puts")
                {
                    transaction.Put("k", user with { Name = "Bea" });
                }
            }),
        });

        Assert.Equal(new NewUser("Bea", "555"), await _store.GetAsync<NewUser>("k"));
        Assert.False(await _store.TryReplaceAsync("k", new OldUser("late"), revision));
    }

    [Theory, InlineData("get"), InlineData("find"), InlineData("list")]
    public async Task A_transaction_keeps_it_in_a_collection(string way)
    {
        await NewUsers.PutAsync(_store, "1", new NewUser("Ann", "555"));

        await _store.TransactAsync(async transaction =>
        {
            var user = way == "get" ? await OldUsers.GetAsync(transaction, "1")
                : way == "find" ? (await OldUsers.FindAsync(transaction, ByName.Is("Ann")).SingleAsync()).Value
                : (await OldUsers.ListAsync(transaction).SingleAsync()).Value;
            await OldUsers.PutAsync(transaction, "1", user! with { Name = "Bea" });
        });

        Assert.Equal(new NewUser("Bea", "555"), await NewUsers.GetAsync(_store, "1"));
        Assert.Equal(1, await OldUsers.CountAsync(_store, ByName.Is("Bea")));
    }

    [Fact]
    public async Task A_put_without_a_read_or_after_a_deletion_or_of_another_type_replaces_everything()
    {
        string[] keys = ["put", "blind", "deleted", "converted"];
        await Task.WhenAll(keys.Select(key => _store.PutAsync(key, new NewUser("Ann", "555"))));
        await NewUsers.PutAsync(_store, "1", new NewUser("Ann", "555"));

        await _store.PutAsync("put", new OldUser("Bea"));
        await OldUsers.PutAsync(_store, "1", new OldUser("Bea"));
        await _store.TransactAsync(async transaction =>
        {
            await transaction.GetAsync<OldUser>("deleted");
            await transaction.GetAsync<NewUser>("converted");
            transaction.Delete("deleted");
            Array.ForEach(keys[1..], key => transaction.Put(key, new OldUser("Bea")));
        });

        await Assert.AllAsync(
            keys, async key => Assert.Equal("""{"name":"Bea"}""", await _store.GetAsync<string>(key)));
        Assert.Null((await NewUsers.GetAsync(_store, "1"))!.Phone);
    }

    [Fact]
    public async Task Objects_dictionaries_and_unchanged_elements_keep_theirs_and_what_is_removed_stays_removed()
    {
        await _store.PutAsync("k", """
            {"Boss":{"name":"Ann","phone":"1"},"deputy":{"name":"Bea","phone":"2"},"note":"old",
             "byRole":{"a":{"name":"Cem","phone":"3"},"b":{"name":"Dan","phone":"4"}},
             "members":[{"name":"Eve","phone":"5"},{"phone":"6","name":"Fay"},{"name":"Gil","phone":"7"}],
             "budget":{"sum":12345678901234567890.10,"text":"Köln 😀"},"closed":null}
            """);

        await _store.UpdateAsync<Team>("k", team => new(
            team!.Boss with { Name = "Amy" },
            Deputy: null,
            team.ByRole.Where(role => role.Key == "a").ToDictionary(),
            [new("New"), team.Members[1], team.Members[0]]));

        Assert.Equal(
            """
            {"boss":{"name":"Amy","phone":"1"},"deputy":null,"byRole":{"a":{"name":"Cem","phone":"3"}},
            "members":[{"name":"New"},{"name":"Fay","phone":"6"},{"name":"Eve","phone":"5"}],
            "budget":{"sum":12345678901234567890.10,"text":"Köln 😀"},"closed":null}
            """.ReplaceLineEndings(""),
            await _store.GetAsync<string>("k"));
    }

    [Fact]
    public async Task A_subclass_keeps_them_until_another_subclass_takes_its_place()
    {
        await _store.PutAsync("k", """{"$type":"card","amount":1,"number":"x","bank":"b"}""");

        await _store.UpdateAsync<Payment>("k", payment => payment! with { Amount = 2 });
        Assert.Equal("b", (string?)(await _store.GetAsync<JsonNode>("k"))!["bank"]);

        await _store.UpdateAsync<Payment>("k", _ => new Cash(3, 0));
        Assert.Null((await _store.GetAsync<JsonNode>("k"))!["bank"]);
    }

    [Fact]
    public async Task A_release_that_knows_no_subclasses_leaves_the_discriminator_first()
    {
        await _store.PutAsync("k", """{"$type":"admin","name":"Ann","rights":7}""");

        await _store.UpdateAsync<OldUser>("k", _ => new("Bea"));

        Assert.Equal("""{"$type":"admin","name":"Bea","rights":7}""", await _store.GetAsync<string>("k"));
    }

    [Fact]
    public async Task A_type_that_reads_a_property_decides_about_it()
    {
        await _store.PutAsync("k", """{"title":"Ann","extra":1}""");

        await _store.UpdateAsync<Renamed>("k", value =>
        {
            value!.Rest.Clear();
            return value;
        });

        Assert.Equal("""{"name":"Ann"}""", await _store.GetAsync<string>("k"));
    }

    private sealed record OldUser(string Name);

    private sealed record NewUser(string Name, string? Phone);

    private sealed record Team(
        OldUser Boss,
        OldUser? Deputy,
        Dictionary<string, OldUser> ByRole,
        OldUser[] Members,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Note = null);

    private sealed class Renamed
    {
        public string Name { get; set; } = "";

        public string Title { set => Name = value; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Rest { get; set; } = [];
    }
}
