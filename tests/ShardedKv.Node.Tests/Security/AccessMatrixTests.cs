using System.Reflection;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Tests.Http.OpenApi;

namespace ShardedKv.Node.Tests.Security;

/// <summary>Every route of the route table, and every declared kind of request, is sent with every role. The expected
/// answers are written here, apart from the product's rules, so a new route or request fails until it is listed.
/// </summary>
[Collection(nameof(SecuredNodes))]
public sealed class AccessMatrixTests(SecuredNodes nodes)
{
    /// <summary>The name of the journal and of the collection that users with a prefix have their rights on.</summary>
    private const string Granted = "granted";

    private const string Users =
        "nothing read write lock monitor operate backup backup+read backup+write administer read+write "
        + "backup+read+write";

    private static readonly (string Roles, string Routes)[] Allowed =
    [
        ($"anonymous {Users}", "getLiveness getReadiness getOpenApi findConsole openConsole getConsoleFile"),
        ($"anonymous {Users}", "getCaller logIn logOut"),
        (Users, "getConfiguration getAddresses changePassword"),

        // These have no valid body here. The other test sends their requests.
        (Users, "getMany putMany batch transaction deleteRange lock sendCalls getKeyInfo lookUp callEntities"),
        ("read backup+read", "getKey listKeys watchKeys listKeySizes findLargestKeys"),
        ("read backup+read", "listPersistenceIds listEvents listProjections listReminders"),
        ("read backup+read", "listSnapshots listNewestEvents getProjection getReminder listValues"),
        ("read backup+read", "exportEntity exportCollection"),

        // The list has what the caller may read, and an import has no valid body here.
        (Users, "listData importEntity importCollection"),
        ("read+write backup+read+write", "eraseEntity dropCollection dropIndex migrateCollection putValue deleteValue"),
        ("read+write backup+read+write",
            "pauseProjection resumeProjection skipEvent rebuildProjection deleteProjection"),
        ("read+write backup+read+write", "cancelRebuild dismissWarning retryReminders runReminder cancelReminder"),
        ("read+write backup+read+write", "pauseReminders resumeReminders"),
        ("backup+read+write", "restoreEntity restoreCollection"),
        ("lock", "listLocks"),
        ("write backup+write", "putKey changeKey deleteKey putKey64 changeKey64 deleteKey64"),
        ("monitor", "getStatus getMetrics listOperations getOperation queryShardMap findHotKeys getSettings"),
        ("monitor", "getBackups"),
        ("operate", "join leave move drain cancel planRecovery recover keepHistory raiseFeatureLevel breakLock"),
        ("backup+read", "takeCut takeRestorePoint exportShard"),
        ("backup+write", "restoreShard recordOrigin"),
        ("administer", "getAccess requireLogin allowAnonymous addUser changeUser deleteUser addRole changeRole"),
        ("administer", "deleteRole createToken revokeToken setProvider removeProvider saveAccess restoreAccess"),
    ];

    private static readonly (string Rights, string Requests)[] Needed =
    [
        ("read", "Get GetMany Scan Lookup Watch RecoverEntity"),
        ("write", "Put Append Expire Delete Overwrite PutMany DeleteRange Batch"),
        ("read+write", "CompareAndSet CompareAndDelete Increment PutHash GetAndDelete Transaction WriteEntities"),
        ("lock", "AcquireLock TryLock RenewLock ReleaseLock GetLock"),
        ("lock+operate", "RevokeLock BreakLock"),
    ];

    /// <summary>Steps that only nodes send, and the requests behind the routes takeCut and restoreShard.</summary>
    private static readonly string[] NotOfClients =
    [
        "DeleteKeys", "ConditionalPuts", "CutStep", "KeepChanges", "FinishTransaction", "CheckReads", "TakeCut",
        "Restore",
    ];

    private static readonly byte[] One = "1"u8.ToArray();

    [Fact]
    public async Task Every_route_is_allowed_to_exactly_the_listed_roles()
    {
        var tokens = new Dictionary<string, string?> { ["anonymous"] = null };
        foreach (var role in Users.Split(' '))
        {
            tokens[role] = await UserWithAsync("route", role, "");
        }

        var wrong = new List<string>();
        foreach (var (route, (role, token)) in Routes.All.SelectMany(route => tokens.Select(user => (route, user))))
        {
            var row = Assert.Single(Allowed, row => row.Routes.Split(' ').Contains(route.Id));
            var isAllowed = row.Roles.Split(' ').Any(listed => !listed.Split('+').Except(role.Split('+')).Any());
            var expected = isAllowed ? 0 : token is null ? 401 : 403;
            var target = OpenApiDocument.Operations.Single(operation => operation.Id == route.Id).Target();
            using var response = await nodes.OpenAsync(token, $"{route.Method} {target}");
            var status = (int)response.StatusCode;
            if ((status is 401 or 403 or 500 ? status : 0) != expected)
            {
                wrong.Add($"{route.Id} as {role}: {status}");
            }

            if (ReferenceEquals(route, AuthRoutes.Disable) && status == 200)
            {
                await nodes.AdministerAsync("enable");
            }
        }

        Assert.Empty(wrong);
    }

    [Theory]
    [InlineData("nothing"), InlineData("read"), InlineData("write"), InlineData("lock"), InlineData("read+write")]
    [InlineData("lock+operate"), InlineData("read+write+lock"), InlineData("monitor+operate+backup+administer")]
    public async Task Every_request_needs_its_rights_on_each_of_its_keys(string role)
    {
        var own = $"{{m}}{role}/";
        using var client = nodes.Client(await UserWithAsync("request", role, own));
        var declared = typeof(RequestTypes).GetFields(BindingFlags.Public | BindingFlags.Static)
            .Where(field => field.FieldType == typeof(RequestType) && !NotOfClients.Contains(field.Name));

        var wrong = new List<string>();
        foreach (var (field, prefix) in declared.SelectMany(field => new[] { (field, own), (field, "{m}other/") }))
        {
            var needed = Assert.Single(Needed, row => row.Requests.Split(' ').Contains(field.Name)).Rights.Split('+');
            var isAllowed = prefix == own && needed.All(role.Split('+').Contains);
            var (mine, key) = (Key.FromText(own + "first"), Key.FromText(prefix + field.Name));
            var name = Key.FromText(prefix == own ? Granted : "other");
            foreach (var request in Examples((RequestType)field.GetValue(null)!, mine, key, name))
            {
                var reply = await client.Store.AskAsync(request);

                // The collection has no definition, which a lookup finds out only if it is allowed.
                if (isAllowed
                    ? reply is Rejected { Reason: not RejectReason.CollectionChanged }
                    : reply is not Rejected { Reason: RejectReason.Forbidden })
                {
                    wrong.Add($"{request}: {reply}");
                }
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    /// <summary>In requests with several keys, the key under test is never the first.</summary>
    /// <param name="name">The journal or collection under test.</param>
    private static KvRequest[] Examples(RequestType type, Key mine, Key key, Key name)
    {
        var (holder, time) = (LockHolder.New(), TimeSpan.FromMinutes(1));
        var operands = new Operands(One, new IfValue(One), time, 1);
        var tip = Key.Of(new PartitionLayout((byte[])[.. name.Span, .. "{0}"u8]).Tip);
        return type.Kind switch
        {
            _ when type.Create is { } create =>
            [
                create(key, operands),
                new Batch([create(mine, operands), create(key, operands)]),
                new Transaction([], [create(mine, operands), create(key, operands)], []),
            ],
            RequestKind.Batch => [new Batch([new Put(mine, One), new Delete(key)])],
            RequestKind.Transaction =>
            [
                new Transaction([new(mine, new IfAbsent()), new(key, new IfAbsent())], [new Put(mine, One)], []),
                new Transaction([new(mine, new IfAbsent())], [new Get(mine)], [new Put(key, One)]),
                new Transaction([new(mine, new IfAbsent())], [new Put(mine, One)], [])
                {
                    Reads = [new(new(name), SessionToken.Empty, [RangeRead.OfIds(FieldRanges.Everything, true)])],
                },
            ],
            RequestKind.GetMany => [new GetMany([mine, key])],
            RequestKind.PutMany => [new PutMany([new(mine, One), new(key, One)])],
            RequestKind.Scan => [new Scan(KeyRange.Prefix(key))],
            RequestKind.Lookup => [new Lookup(new(name), new Revision(1), IndexQuery.Of(1, [], null))],
            RequestKind.RecoverEntity => [new RecoverEntity(tip, new EntityQuery(One, 1, 1, null).Encode())],
            RequestKind.WriteEntities =>
            [
                new WriteEntities(
                    tip, new EntityBatch(0, 0, [new(EntityChange.Snapshot, One, [new(1, One)])]).Encode()),
            ],
            RequestKind.Watch => [new Watch(KeyRange.Prefix(key)), new Watch(KeyRange.Only(key))],
            RequestKind.DeleteRange => [new DeleteRange(KeyRange.Prefix(key))],
            RequestKind.AcquireLock => [new AcquireLock(key, holder, time)],
            RequestKind.TryLock => [new AcquireLock(key, holder, time) { Waits = false }],
            RequestKind.RenewLock => [new RenewLock(key, holder, time)],
            RequestKind.ReleaseLock => [new ReleaseLock(key, holder)],
            RequestKind.RevokeLock => [new BreakLock(key, 1)],
            RequestKind.BreakLock => [new BreakLock(key, 1) { AtOnce = true }],
            RequestKind.GetLock => [new GetLock(key)],
            _ => throw new ArgumentException($"Add an example of a {type.Name} request.", nameof(type)),
        };
    }

    private async Task<string> UserWithAsync(string test, string role, string prefix)
    {
        var name = $"{test}-{role.Replace('+', '-')}";
        var words = role.Split('+').Except(["nothing"]).ToLookup(word => word is "read" or "write" or "lock");
        List<object> addGrants = [.. words[true].Select(right => new { prefix, rights = new[] { right } })];
        if (prefix != "" && words[true].Except(["lock"]).ToArray() is { Length: > 0 } rights)
        {
            addGrants.AddRange(new { journal = Granted, rights }, new { collection = Granted, rights });
        }

        await nodes.AdministerAsync("roles/add", new { name, addGrants, addPermissions = words[false] });
        return await nodes.UserAsync(name, name);
    }
}
