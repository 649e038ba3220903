using System.Text.Json;
using Npgsql;
using NpgsqlTypes;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Invoices in a <c>jsonb</c> column with two expression indexes, and accounts in plain columns. Posts
/// have columns for what is indexed, and an inverted index on their tags.</summary>
internal sealed class PostgresLoad(NpgsqlDataSource server, int values) : DocumentLoad(values)
{
    /// <summary>Every statement is prepared at its first use. Further callers wait for one of the connections, because
    /// PostgreSQL allows only 100 by default.</summary>
    public const string Tuning =
        "Max Auto Prepare=64;Auto Prepare Min Usages=1;No Reset On Close=true;Maximum Pool Size=64;Timeout=60";

    private readonly string _invoices = $"invoices_{values}";
    private readonly string _posts = $"posts_{values}";
    private readonly string _accounts = $"accounts_{values}";
    private readonly string _users = $"users_{values}";

    protected override Task CreateAsync() => ExecuteAsync(
        $"""
        create table {_invoices} (id integer primary key, data jsonb not null);
        create index on {_invoices} ((data ->> 'Customer'));
        create index on {_invoices} (((data ->> 'Number')::integer));
        create table {_posts} (
            id integer primary key, author text not null, tags text[] not null, created bigint not null,
                data jsonb not null);
        create index on {_posts} (author, created);
        create index on {_posts} using gin (tags);
        create index on {_posts} (created);
        create table {_users} (id integer primary key, email text not null unique, data jsonb not null);
        create table {_accounts} (id integer primary key, balance integer not null)
        """);

    protected override Task AddAsync(Invoice[] invoices) => CopyAsync(
        _invoices, invoices.Select(invoice => new NpgsqlParameter[] { Parameter(invoice.Id), Json(invoice) }));

    protected override Task AddAsync(Post[] posts) => CopyAsync(_posts, posts.Select(post => new NpgsqlParameter[]
    {
        Parameter(post.Id), Parameter(post.Author), Parameter(post.Tags), Parameter(post.Created), Json(post),
    }));

    protected override Task AddAsync(Account[] accounts) => ExecuteAsync(
        $"insert into {_accounts} select unnest($1), 0", Parameter(accounts.Select(account => account.Id).ToArray()));

    protected override Task BuildIndexAsync() =>
        ExecuteAsync($"create index concurrently on {_invoices} (((data ->> 'Id')::integer))");

    protected override Task AnalyzeAsync() => ExecuteAsync("vacuum analyze");

    protected override Task PutAsync(Invoice invoice) => ExecuteAsync(
        $"insert into {_invoices} values ($1, $2) on conflict (id) do update set data = excluded.data",
        Parameter(invoice.Id),
        Json(invoice));

    protected override Task PutAsync(User user) => ExecuteAsync(
        $"insert into {_users} values ($1, $2, $3) "
            + "on conflict (id) do update set email = excluded.email, data = excluded.data",
        Parameter(user.Id),
        Parameter(user.Email),
        Json(user));

    protected override async Task<Invoice?> GetAsync(int id) =>
        await SelectAsync("id = $1", id) is [var one] ? one : null;

    protected override Task<IReadOnlyList<Invoice>> FindAsync(string customer) =>
        SelectAsync("data ->> 'Customer' = $1", customer);

    protected override Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax, int offset) => SelectAsync(
        $"(data ->> 'Number')::integer <= $1 order by (data ->> 'Number')::integer desc "
        + $"limit {RangeLength} offset {offset}",
        numberMax);

    protected override async Task<long> CountAsync(int from, int to)
    {
        await using var command = server.CreateCommand(
            $"select count(*) from {_invoices} where (data ->> 'Number')::integer between $1 and $2");
        command.Parameters.AddRange(new[] { Parameter(from), Parameter(to - 1) });
        return (long)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>The page and the count take one round trip.</summary>
    protected override async Task<(IReadOnlyList<Post> Page, long Total)> ListAsync(
        string? tag, string[] authors, int offset)
    {
        (string Text, Func<NpgsqlParameter> Parameter)[] conditions =
        [
            .. tag is null ? []
                : new (string, Func<NpgsqlParameter>)[] { ("tags @> {0}", () => Parameter(new[] { tag })) },
            .. authors is [] ? [] : new (string, Func<NpgsqlParameter>)[]
            {
                authors is [var only] ? ("author = {0}", () => Parameter(only))
                    : ("author = any({0})", () => Parameter(authors)),
            },
        ];
        var where = string.Join(" and ",
            conditions.Select((one, place) => one.Text.Replace("{0}", $"${place + 1}", StringComparison.Ordinal)));
        await using var batch = server.CreateBatch();
        foreach (var text in (string[])[
            $"select data from {_posts} where {where} order by created desc limit {RangeLength} offset {offset}",
            $"select count(*) from {_posts} where {where}"])
        {
            batch.BatchCommands.Add(new(text));
            batch.BatchCommands[^1].Parameters.AddRange(conditions.Select(one => one.Parameter()).ToArray());
        }

        await using var rows = await batch.ExecuteReaderAsync();
        var page = await ReadAllAsync<Post>(rows);
        await rows.NextResultAsync();
        await rows.ReadAsync();
        return (page, rows.GetInt64(0));
    }

    /// <summary>The accounts are locked in the order of their IDs, so that transfers do not deadlock.</summary>
    protected override async Task TransferAsync(SortedDictionary<int, int> amounts)
    {
        await using var connection = await server.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        var balances = new Dictionary<int, int>();
        foreach (var (id, amount) in amounts)
        {
            await using var read =
                new NpgsqlCommand($"select balance from {_accounts} where id = $1 for update", connection);
            read.Parameters.Add(Parameter(id));
            balances[id] = (int)(await read.ExecuteScalarAsync())! + amount;
        }

        await using var writes = new NpgsqlBatch(connection);
        foreach (var (id, balance) in balances)
        {
            writes.BatchCommands.Add(new($"update {_accounts} set balance = $2 where id = $1")
            {
                Parameters = { Parameter(id), Parameter(balance) },
            });
        }

        await writes.ExecuteNonQueryAsync();
        await transaction.CommitAsync();
    }

    protected override async Task<long> SumOfBalancesAsync()
    {
        await using var command = server.CreateCommand($"select sum(balance) from {_accounts}");
        return (long)(await command.ExecuteScalarAsync())!;
    }

    private static NpgsqlParameter<T> Parameter<T>(T value) => new() { TypedValue = value };

    private static NpgsqlParameter<byte[]> Json<T>(T value) =>
        new() { TypedValue = JsonSerializer.SerializeToUtf8Bytes(value), NpgsqlDbType = NpgsqlDbType.Jsonb };

    private async Task ExecuteAsync(string text, params NpgsqlParameter[] parameters)
    {
        await using var command = server.CreateCommand(text);
        command.Parameters.AddRange(parameters);
        await command.ExecuteNonQueryAsync();
    }

    private async Task<IReadOnlyList<Invoice>> SelectAsync<T>(string condition, T value)
    {
        await using var command = server.CreateCommand($"select data from {_invoices} where {condition}");
        command.Parameters.Add(Parameter(value));
        await using var rows = await command.ExecuteReaderAsync();
        return await ReadAllAsync<Invoice>(rows);
    }

    private static async Task<List<T>> ReadAllAsync<T>(NpgsqlDataReader rows)
    {
        List<T> found = [];
        while (await rows.ReadAsync())
        {
            found.Add(JsonSerializer.Deserialize<T>(rows.GetFieldValue<byte[]>(0))!);
        }

        return found;
    }

    private async Task CopyAsync(string table, IEnumerable<NpgsqlParameter[]> rows)
    {
        await using var connection = await server.OpenConnectionAsync();
        await using var copy = await connection.BeginBinaryImportAsync($"copy {table} from stdin (format binary)");
        foreach (var row in rows)
        {
            await copy.StartRowAsync();
            foreach (var column in row)
            {
                await (column is NpgsqlParameter<byte[]> json
                    ? copy.WriteAsync(json.TypedValue, NpgsqlDbType.Jsonb)
                    : copy.WriteAsync(column.Value));
            }
        }

        await copy.CompleteAsync();
    }
}
