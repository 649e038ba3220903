using System.Text;
using System.Text.RegularExpressions;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Tests.Repairs;

[Trait("Category", "Long"), Collection(nameof(RepairedNode))]
public sealed class CollectionRepairTests(RepairedNode node)
{
    private static readonly KvIndex<User, string> ByMail = new("mail", user => user.Mail) { IsUnique = true };
    private static readonly KvIndex<User, (string, int)> ByAge = new("age", user => (user.Town, user.Age));
    private static readonly KvMultiIndex<User, string> ByWord = new("words", user => user.Town.Split(' '));

    [Theory, InlineData(true), InlineData(false)]
    public async Task Values_are_found_by_their_IDs_and_fields_in_either_layout(bool isLocal)
    {
        var users = await FillAsync($"found-{isLocal}", node.Client);

        // The lock keeps the node from migrating the collection.
        await using var held = await node.Client.LockAsync(CollectionMending.Wanted);
        await (isLocal ? Task.CompletedTask : GlobalIndexes.GiveAsync(node.Client, users.Name));

        Assert.Equal("0 1 2 3 4 5 6 7 8 9", await IdsAsync(users, ""));
        Assert.Equal("5 4 3", await IdsAsync(users, "from=3&to=5&order=descending"));
        Assert.Equal("7", await IdsAsync(users, "index=mail&is=7%40x"));
        Assert.Equal("", await IdsAsync(users, "index=mail&is=7"));
        Assert.Equal("7", await IdsAsync(users, "index=mail&prefix=7"));
        Assert.Equal("9 7 5 3 1", await IdsAsync(users, "index=age&is=New%20Norcia&order=descending"));
        Assert.Equal("3 5", await IdsAsync(users, """index=age&from=["New Norcia",3]&to=["New Norcia",5]"""));
        Assert.Equal("1 3 5 7 9", await IdsAsync(users, "index=words&prefix=N"));
        Assert.Equal("7 8 9", await IdsAsync(users, "offset=7"));
        const string where = """[{"index":"words","any":["New","Norcia"]},{"index":"mail","from":"2"}]""";
        Assert.Equal("7 5 3", await IdsAsync(users, $"index=age&order=descending&offset=1&where={where}"));
        Assert.Equal("4\n", await node.SkvAsync(0, "collection", "count", users.Name, "--where", where));
        const string twoWords = """[{"index":"words","is":"New"},{"index":"words","from":"No"}]""";
        Assert.Equal("1 3 5 7 9", await IdsAsync(users, $"where={twoWords}"));
        Assert.Equal("5\n", await node.SkvAsync(0, "collection", "count", users.Name, "age", "Rome"));
        Assert.Equal("10\n", await node.SkvAsync(0, "collection", "count", users.Name));
        Assert.Contains("JSON list of conditions", await node.SkvAsync(
            3, "collection", "count", users.Name, "--where", """[{"index":"age"}]"""), StringComparison.Ordinal);
        Assert.Contains("is not a whole number", await node.SkvAsync(3, "collection", "find", users.Name, "age", """["Rome","x"]"""), StringComparison.Ordinal);
        Assert.Contains("'mail', 'age' and 'words'",
            await node.SkvAsync(1, "collection", "find", users.Name, "nothing"), StringComparison.Ordinal);
        await node.PostAsync(isLocal ? 200 : 409, $"values/put?collection={users.Name}&id=1&confirm=true&skip-unique-check=true", """{"mail":"m","town":"t"}""");
        await node.PostAsync(200, $"values/delete?collection={users.Name}&id=7&confirm=true");
        await users.PutAsync(node.Client, "new", new("7@x", "Rome", 1));
    }

    [Fact]
    public async Task Values_are_found_by_null()
    {
        var users = await FillAsync("nulls", node.Client);
        await users.PutAsync(node.Client, "none", new(null!, "Rome", 1));

        Assert.Equal("none", await IdsAsync(users, """where=[{"index":"mail","is":null}]"""));
        Assert.Equal("8 none", await IdsAsync(users, """index=mail&offset=4&where=[{"index":"words","is":"Rome"}]"""));
    }

    [Fact]
    public async Task An_unchecked_value_keeps_its_unique_field_until_the_application_has_indexed_it()
    {
        var users = await FillAsync("edited", node.Client);
        const string put = "values/put?collection=edited&id=1&skip-unique-check=true";
        var revision = (long)(await node.GetAsync("values?collection=edited&is=1"))["values"]![0]!["revision"]!;

        Assert.Contains("not: see line 1", await node.PostAsync(400, $"{put}&confirm=true", "{\"mail\":"),
            StringComparison.Ordinal);
        var plan = await node.PostAsync(409, put, """{"mail":"1@x","town":"Oslo","age":"1"}""");
        Assert.EndsWith("\n- age is a string instead of a number. The application may fail on that.\n- town: \"New "
            + "Norcia\" becomes \"Oslo\"", plan, StringComparison.Ordinal);
        await node.PostAsync(200, $"{put}&confirm=true&revision={revision}", "\uFEFF" + """{"mail":"new@x","town":"Oslo","age":1}""");
        await node.PostAsync(409, $"{put}&confirm=true&revision={revision}", "{}");

        Assert.Equal(
            "1", $"{(await node.GetAsync("values?collection=edited&index=mail&is=new%40x"))["unindexed"]![0]}");
        await Assert.ThrowsAsync<KvIndexException>(() => users.PutAsync(node.Client, "twin", new("1@x", "Rome", 1)));
        Assert.Equal("1", (await users.FindAsync(node.Client, ByWord.Is("Oslo")).SingleAsync()).Key);
        await node.PostAsync(200, $"{put}&confirm=true", """{"mail":"new@x","town":"Oslo","age":2}""");
        Assert.Contains("wait to be indexed", await node.TextAsync("data?name=edited"), StringComparison.Ordinal);
        await users.BuildIndexesAsync(node.Client);
        Assert.DoesNotContain("problem", await node.TextAsync("data?name=edited"), StringComparison.Ordinal);
        await users.PutAsync(node.Client, "twin", new("1@x", "Rome", 1));
        await Assert.ThrowsAsync<KvIndexException>(() => users.PutAsync(node.Client, "third", new("new@x", "Rome", 1)));
    }

    [Fact]
    public async Task No_repair_lets_a_duplicate_into_a_unique_index()
    {
        var users = await FillAsync("unique", node.Client);
        const string put = "values/put?collection=unique&id=1&confirm=true";
        const string import = "collections/import?mode=overwrite&confirm=true";
        var export = await node.TextAsync("collections/export?collection=unique");
        Assert.Contains("no running application", await node.PostAsync(409, put, UserWith("2@x")), StringComparison.Ordinal);

        using var stop = new CancellationTokenSource();
        var application = new FieldRequests(users.In(node.Client)).AnswerAsync(users, stop.Token);
        await Task.Delay(500);

        Assert.Contains("same field as '2'", await node.PostAsync(409, put, UserWith("2@x")), StringComparison.Ordinal);
        Assert.Contains("cannot be read as User", await node.PostAsync(409, put, """{"age":"1,5"}"""), StringComparison.Ordinal);
        await users.PutAsync(node.Client, "later", new("later@x", "Rome", 1));
        const string plan = "collections/import?mode=overwrite";
        Assert.Matches("Left out .*: 1 \\('4'\\).*such as 'later'", await node.PostAsync(409, plan, Edited("4@x", "later@x")));
        var waiting = Edited("4@x", "later@x").Replace("5@x", "4@x");
        Assert.Matches("Left out .*: 2 \\('4', '5'\\)", await node.PostAsync(409, plan, waiting));
        var withoutFields = Regex.Replace(Edited("4@x", "5@x"), "(?<=\"checksum\":)[0-9]+", "0");
        Assert.Contains("'4' and '5'", await node.PostAsync(409, plan, withoutFields), StringComparison.Ordinal);
        var twins = Edited("\"id\":\"4\"", "\"id\":\"a\"").Replace("\"id\":\"5\"", "\"id\":\"b\"")
            .Replace("4@x", "twin@x").Replace("5@x", "twin@x");
        Assert.Matches("Left out .*: 1 \\('b'\\)", await node.PostAsync(409, "collections/import", twins));
        Assert.Contains("such as 'later'", await node.PostAsync(409, import, Edited("4@x", "later@x")), StringComparison.Ordinal);
        const string replace = "collections/import?mode=replace&confirm=true";
        Assert.Contains("'4' and '5'", await node.PostAsync(409, replace, Edited("4@x", "5@x")), StringComparison.Ordinal);
        Assert.NotNull(await users.GetAsync(node.Client, "later"));
        var exchanged = Edited("6@x", "six@y").Replace("7@x", "6@x").Replace("six@y", "7@x");
        Assert.DoesNotContain("Left out", await node.PostAsync(409, plan, exchanged), StringComparison.Ordinal);
        await node.PostAsync(200, import, exchanged);
        Assert.Equal("7", await IdsAsync(users, "index=mail&is=6%40x"));
        var chain = exchanged.Replace("3@x", "later@x").Replace("2@x", "3@x");
        await node.PostAsync(200, replace, chain);
        Assert.Equal("2", await IdsAsync(users, "index=mail&is=3%40x"));
        var repeated = export.Replace("\"id\":\"9\"", "\"id\":\"8\"");
        Assert.Contains("same ID: 1 ('8')", await node.PostAsync(409, "collections/import?mode=replace", repeated), StringComparison.Ordinal);
        await node.PostAsync(200, import, Edited("4@x", "four@x"));
        await node.PostAsync(200, put, UserWith("one@x"));
        foreach (var mail in (string[])["one@x", "four@x"])
        {
            await Assert.ThrowsAsync<KvIndexException>(() => users.PutAsync(node.Client, "twin", new(mail, "Rome", 1)));
        }

        await users.PutAsync(node.Client, "heir", new("1@x", "Rome", 1));
        Assert.DoesNotContain("problem", await node.TextAsync("data?name=unique"), StringComparison.Ordinal);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => application);

        string Edited(string before, string after) => export.Replace(before, after, StringComparison.Ordinal);

        static string UserWith(string mail) => $$"""{"mail":"{{mail}}","town":"Oslo","age":1}""";
    }

    [Fact]
    public async Task Each_of_more_values_than_one_question_takes_gets_its_own_unique_field()
    {
        var users = await FillAsync("many", node.Client);
        var store = users.In(node.Client);
        var definition = (await store.ReadDefinitionAsync(default))!;
        using var stop = new CancellationTokenSource();
        var application = new FieldRequests(store).AnswerAsync(users, stop.Token);
        await Task.Delay(500);
        (Key, ReadOnlyMemory<byte>)[] values = [.. Enumerable.Range(0, 100).Select(number => (
            Key.FromText($"new-{number}"),
            (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(
                $$"""{"mail":"{{number}}@y","town":"Oslo","age":1,"note":"{{new string('x', 20_000)}}"}""")))];

        var known = await new FieldRequests(store).AskAsync(definition, values, default);

        Assert.Equal(values.Length, known.Count);
        Assert.All(known.Index(), one => Assert.Equal(
            Key.Of(FieldEncoding.Encode($"{one.Index}@y")),
            one.Item.Single(fields => fields.Index.IsUnique).Fields.Single()));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => application);
    }

    [Fact]
    public async Task A_restore_mends_a_serving_collection_as_far_as_its_mode_says()
    {
        var users = await FillAsync("mended", node.Client);
        var before = await AllAsync(users);
        await node.SkvAsync(0, "backups", "take");
        await users.DeleteAsync(node.Client, "1");
        await users.DeleteAsync(node.Client, "2");
        await users.PutAsync(node.Client, "3", new("3@x", "Oslo", 3));
        await users.PutAsync(node.Client, "newer", new("2@x", "Oslo", 3));

        var plan = await node.SkvAsync(0, "collection", "restore", "mended", "--dry-run");
        Assert.Matches(
            "added: 2 .*\n- Different, and left .*: 1 \\('3'\\).\n- Only in the store, and left .*: 1.\n- Left out .*'2'", plan);
        const string replace = "collections/restore?collection=mended&mode=replace";
        foreach (var id in (string[])["3", "newer"])
        {
            var seen = await node.PlannedRevisionAsync(replace);
            await users.PutAsync(node.Client, id, (await users.GetAsync(node.Client, id))! with { Age = 4 });
            Assert.Contains(
                "has changed", await node.PostAsync(409, $"{replace}&confirm=true&revision={seen}"), StringComparison.Ordinal);
        }

        Assert.Contains("unique field: 1 ('2')", await node.SkvAsync(3, "collection", "restore", "mended", "--yes"),
            StringComparison.Ordinal);
        Assert.Equal(("1", "3 newer"),
            (await IdsAsync(users, "index=mail&is=1%40x"), await IdsAsync(users, "index=words&is=Oslo")));
        Assert.Contains(
            "deleted for good: 1 ('newer')",
            await node.SkvAsync(0, "collection", "restore", "mended", "--yes", "--mode", "replace"),
            StringComparison.Ordinal);
        Assert.Equal(before, await AllAsync(users));

        await node.SkvAsync(0, "collection", "drop", "mended", "--yes");
        await node.SkvAsync(0, "collection", "restore", "mended", "--yes", "--from", node.Folder.Sub("backups"));
        Assert.Equal(before, await AllAsync(users));
        await Assert.ThrowsAsync<KvIndexException>(() => users.PutAsync(node.Client, "twin", new("1@x", "Rome", 1)));
    }

    [Fact]
    public async Task An_import_takes_the_fields_of_untouched_lines_and_deletes_nothing_for_a_cut_file()
    {
        await FillAsync("original", node.Client);
        var export = await node.TextAsync("collections/export?collection=original");
        var copy = new KvCollection<User>("copy", ByMail, ByAge, ByWord);

        var edited = export.Replace("4@x", "=four@x", StringComparison.Ordinal);
        Assert.Contains("lacking for 1 value", await node.PostAsync(200,
            "collections/import?collection=copy&confirm=true&skip-unique-check=true", edited), StringComparison.Ordinal);

        Assert.Equal("4", (await copy.FindAsync(node.Client, ByMail.Is("=four@x")).SingleAsync()).Key);
        Assert.Empty(await copy.FindAsync(node.Client, ByMail.Is("4@x")).ToListAsync());
        await node.PostAsync(400, "collections/import?collection=copy&confirm=true&mode=replace",
            string.Join('\n', export.Split('\n')[..3]));
        Assert.Equal(10, await copy.CountAsync(node.Client));
        await copy.PutAsync(node.Client, "=1+1\u001b", new("m", "t", 1));
        Assert.Matches("\n,\".*\",PTErMRs,\n$", await node.SkvAsync(0, "collection", "list", "copy", "--csv"));
        Assert.StartsWith("=1+1\\x1b\t{", await node.SkvAsync(0, "collection", "find", "copy", "mail", "m"),
            StringComparison.Ordinal);
    }

    [Theory, InlineData(3, "add"), InlineData(200, "add"), InlineData(20_000, "replace")]
    public async Task An_import_checks_its_whole_file_first_and_the_last_line_of_an_ID_counts(int count, string mode)
    {
        var (name, filler) = ($"lines-{count}", new string('x', 60));
        var import = $"collections/import?confirm=true&mode={mode}";
        var lines = $$$"""{"collection":{"format":1,"name":"{{{name}}}","indexes":[],"count":{{{count}}}}}"""
            + string.Concat(Enumerable.Range(0, count).Select(id => LineOf(id % 2 == 0 ? 0 : id % 400, filler)));

        await node.PostAsync(400, import, lines + LineOf(1, "{") + """{"end":true}""");
        Assert.Equal(0, await new KvCollection<string>(name).CountAsync(node.Client));
        await node.PostAsync(200, import, lines + LineOf(0, "corrected") + """{"end":true}""");

        Assert.Equal("corrected", await new KvCollection<string>(name).GetAsync(node.Client, "000"));

        static string LineOf(int id, string text) => $$$"""{"value":{"id":"{{{id:D3}}}","payload":"{{{text}}}"}}""";
    }

    [Fact]
    public async Task Strings_come_back_although_another_one_is_JSON()
    {
        var notes = new KvCollection<string>("notes");
        await notes.PutAsync(node.Client, "a", """{"is":"JSON"}""");
        await notes.PutAsync(node.Client, "b", "plain");
        var export = await node.TextAsync("collections/export?collection=notes");
        await notes.DeleteAsync(node.Client, "b");

        await node.PostAsync(200, "collections/import?confirm=true", export);

        Assert.Equal("plain", await notes.GetAsync(node.Client, "b"));
    }

    [Fact]
    public async Task A_mistyped_value_is_announced_and_named_and_fails_only_the_lookups_that_find_it()
    {
        var users = await FillAsync("mistyped", node.Client);
        var edited = (await node.TextAsync("collections/export?collection=mistyped"))
            .Replace("""age\":1}""", """age\":\"1,5\"}""", StringComparison.Ordinal)
            .Replace("8@x", "eight@x", StringComparison.Ordinal);
        const string import = "collections/import?mode=overwrite&skip-unique-check=true";
        Assert.Matches("types than before: 1 \\('1'\\).*\n- age is a string", await node.PostAsync(409, import, edited));
        await node.PostAsync(200, $"{import}&confirm=true", edited);

        await Assert.ThrowsAsync<KvValueException>(() => users.BuildIndexesAsync(node.Client));

        Assert.Equal("8", await IdsAsync(users, "index=mail&is=eight%40x"));
        Assert.Equal(5, await users.FindAsync(node.Client, ByWord.Is("Rome")).CountAsync());
        await Assert.ThrowsAsync<KvValueException>(
            async () => await users.FindAsync(node.Client, ByMail.Is("1@x")).ToListAsync());
        var page = (await node.GetAsync("values?collection=mistyped&from=1&to=2"))["values"]!;
        Assert.Contains("cannot be read as User", $"{page[0]!["problem"]}", StringComparison.Ordinal);
        Assert.Null(page[1]!["problem"]);
    }

    [Fact]
    public async Task A_listing_in_CSV_is_not_imported_as_plain_keys()
    {
        await FillAsync("listed", node.Client);
        var file = node.Folder.Sub("listed.csv");
        await File.WriteAllTextAsync(file, await node.SkvAsync(0, "collection", "list", "listed", "--csv"));

        foreach (var command in new[] { ["import", file], new[] { "collection", "import", file, "--yes" } })
        {
            Assert.Contains("'skv collection export'", await node.SkvAsync(2, command), StringComparison.Ordinal);
        }
    }

    private static async Task<KvCollection<User>> FillAsync(string name, Core.Requests.IKvStore store)
    {
        var users = new KvCollection<User>(name, ByMail, ByAge, ByWord);
        foreach (var number in Enumerable.Range(0, 10))
        {
            await users.PutAsync(
                store, $"{number}", new($"{number}@x", number % 2 == 0 ? "Rome" : "New Norcia", number));
        }

        return users;
    }

    private ValueTask<List<(string, User)>> AllAsync(KvCollection<User> users) =>
        users.FindAsync(node.Client, ByAge.All()).Select(entry => (entry.Key, entry.Value)).ToListAsync();

    /// <summary>Reads pages of two.</summary>
    private async Task<string> IdsAsync(KvCollection<User> users, string query)
    {
        var (ids, after) = (new List<string>(), "");
        do
        {
            var page = await node.GetAsync($"values?collection={users.Name}&limit=2&after={after}&{query}");
            ids.AddRange(page["values"]!.AsArray().Select(value => $"{value!["id"]}"));
            after = (string?)page["next"];
        }
        while (after is not null);

        return string.Join(' ', ids);
    }

    private sealed record User(string Mail, string Town, int Age);
}
