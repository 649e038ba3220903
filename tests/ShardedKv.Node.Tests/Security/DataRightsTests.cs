using System.Text;
using Google.Protobuf;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Node.Tests.Security;

/// <summary>Roles that have one journal, collection or queue.</summary>
[Collection(nameof(SecuredNodes))]
public sealed class DataRightsTests(SecuredNodes nodes)
{
    private static readonly KvIndex<string, string> ByText = new("text", text => text) { IsUnique = true };

    [Fact]
    public async Task A_grant_on_a_collection_opens_it_to_programs_and_tools_and_nothing_else()
    {
        using var admin = nodes.Client(nodes.Admin);
        await new KvCollection<string>("users2", ByText).PutAsync(admin, "other", "secret");
        var writer = await UserAsync("users-writer", new { collection = "users", rights = new[] { "read", "write" } });
        var reader = await UserAsync("users-reader", new { collection = "users", rights = new[] { "read" } });
        using var program = nodes.Client(writer);
        var users = new KvCollection<string>("users", ByText);

        await users.PutAsync(program, "a", "dave");

        Assert.Equal("a", (await users.FindAsync(program, ByText.Is("dave")).SingleAsync()).Key);
        Assert.Equal("users",
            $"{Assert.Single((await nodes.SendAsync(reader, "GET /v1/data")).Json["items"]!.AsArray())!["name"]}");
        Assert.Equal(200, (await nodes.SendAsync(reader, "GET /v1/values?collection=users&index=text&is=dave")).Status);
        Assert.Equal(
            403, (await nodes.SendAsync(reader, "POST /v1/values/delete?collection=users&id=a&confirm=true")).Status);
        foreach (var line in new[] { "GET /v1/values?collection=users2", "GET /v1/kv", "GET /v1/events?id=a",
            "GET /v1/reminders" })
        {
            Assert.Equal((line, 403), (line, (await nodes.SendAsync(writer, line)).Status));
        }

        var everything = new Scan(CollectionKeys.ContentsUnder("users"));
        Assert.Equal(RejectReason.Forbidden, Assert.IsType<Rejected>(await program.Store.AskAsync(everything)).Reason);

        // The program computes the unique field, and needs no other grant for that.
        using var stop = new CancellationTokenSource();
        var answering = new FieldRequests(users.In(program)).AnswerAsync(users, stop.Token);
        var changed = await nodes.SendAsync(
            writer, "POST /v1/values/put?collection=users&id=a&confirm=true", "\"eve\""u8.ToArray());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => answering);
        Assert.Equal(200, changed.Status);
        var audited = (await nodes.AuditAsync(0, "/v1/values/put"))
            .Last(line => line.Contains("users-writer", StringComparison.Ordinal));
        Assert.Contains("""{"collection":"users","id":"a","confirm":"true","outcome":"done"}""", audited, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_grant_on_a_journal_is_enough_to_import_and_erase_large_entities_in_it()
    {
        var token = await UserAsync("journal-writer", new { journal = "j", rights = new[] { "read", "write" } });
        var export = Encoding.UTF8.GetBytes($$$"""
            {"entity":{"format":1,"journal":"j","persistenceId":"a","highestSequenceNr":1,"partitions":2}}
            {"event":{"sequenceNr":1,"timestamp":"2027-01-01T00:00:00+00:00","serializerId":4,"manifest":"","writer":"","payload":"{{{new string('x', 300_000)}}}"}}
            {"end":true}
            """);

        Assert.Equal(
            403, (await nodes.SendAsync(token, "POST /v1/entities/import?journal=j2&confirm=true", export)).Status);
        Assert.Equal(200, (await nodes.SendAsync(token, "POST /v1/entities/import?confirm=true", export)).Status);
        Assert.InRange(
            (await nodes.SendAsync(token, "GET /v1/entities/export?journal=j&id=a")).Body.Length, 300_000, 301_000);
        Assert.Equal(403, (await nodes.SendAsync(token, "POST /v1/entities/restore?journal=j&id=a")).Status);
        Assert.Equal(200, (await nodes.SendAsync(token, "POST /v1/entities/erase?journal=j&id=a&confirm=true")).Status);
        Assert.Equal(404, (await nodes.SendAsync(token, "GET /v1/entities/export?journal=j&id=a")).Status);
    }

    [Fact]
    public async Task A_grant_is_shown_by_its_name_and_can_be_revoked_as_it_is_shown()
    {
        var token = await UserAsync("queue-reader", new { queue = "q", rights = new[] { "read" } });
        var grant = (await nodes.SendAsync(token, "GET /v1/auth/me")).Json["grants"]![0]!;
        Assert.Equal(("q", 404),
            ($"{grant["queue"]}", (await nodes.SendAsync(token, "GET /v1/reminder?queue=q&name=a")).Status));
        Assert.Equal(403, (await nodes.SendAsync(token, "GET /v1/reminder?queue=q2&name=a")).Status);

        await nodes.AdministerAsync("roles/change", new { name = "queue-reader", removeGrants = new[] { grant } });

        Assert.Equal(403, (await nodes.SendAsync(token, "GET /v1/reminder?queue=q&name=a")).Status);
        var ambiguous = new { queue = "q", prefix = "", rights = new[] { "read" } };
        var both = new { name = "queue-reader", addGrants = new[] { ambiguous } };
        Assert.Equal(400, (await nodes.SendAsync(nodes.Admin, "POST /v1/auth/roles/change", both)).Status);
    }

    [Fact]
    public async Task A_rebuild_needs_rights_on_the_read_model_that_it_deletes()
    {
        string[] rights = ["read", "write"];
        var token = await UserAsync("rebuilder", new { journal = "models", rights });
        using var admin = nodes.Client(nodes.Admin);
        var store = new StoreCalls(admin.Store, TimeSpan.FromMinutes(1), CancellationToken.None);
        await JournalLayout.PrepareAsync(store, new JournalKeys("models", 2), false);
        var row = new ProjectionRow { Slices = 1, ReadModelPrefix = "sums/" };
        await store.CommitAsync([], [new Put(new ProjectionKeys("models", "sums").Control, row.ToByteArray())]);
        await new KvCollection<string>("sums/all").PutAsync(admin, "a", "1");

        foreach (var lacking in new object[] { new { prefix = "sums/", rights },
            new { collection = "sums/all", rights } })
        {
            Assert.Equal(403, await RebuildAsync());
            await nodes.AdministerAsync("roles/change", new { name = "rebuilder", addGrants = new[] { lacking } });
        }

        Assert.Equal(200, await RebuildAsync());

        async Task<int> RebuildAsync() =>
            (await nodes.SendAsync(token, "POST /v1/projections/rebuild?journal=models&name=sums&confirm=true")).Status;
    }

    private async Task<string> UserAsync(string name, object grant)
    {
        await nodes.AdministerAsync("roles/add", new { name, addGrants = new[] { grant } });
        return await nodes.UserAsync(name, name);
    }
}
