using System.Text.Json;
using Npgsql;
using NpgsqlTypes;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Invoices in a <c>jsonb</c> column with two expression indexes, and accounts in plain columns.</summary>
internal sealed class PostgresLoad(NpgsqlDataSource server, int values) : DocumentLoad(values)
{
    /// <summary>Every statement is prepared at its first use. Further callers wait for one of the connections, because
    /// PostgreSQL allows only 100 by default.</summary>
    public const string Tuning =
        "Max Auto Prepare=32;Auto Prepare Min Usages=1;No Reset On Close=true;Maximum Pool Size=64;Timeout=60";

    private readonly string _invoices = $"invoices_{values}";
    private readonly string _accounts = $"accounts_{values}";

    protected override Task CreateAsync() => ExecuteAsync(
        $"""
        create table {_invoices} (id integer primary key, data jsonb not null);
        create index on {_invoices} ((data ->> 'Customer'));
        create index on {_invoices} (((data ->> 'Number')::integer));
        create table {_accounts} (id integer primary key, balance integer not null)
        """);

    protected override Task AddAsync(Invoice[] invoices, Account[] accounts) => ExecuteAsync(
        $"""
        with added as (insert into {_accounts} select unnest($2), 0)
        insert into {_invoices} select (data ->> 'Id')::integer, data from jsonb_array_elements($1) data
        """,
        Json(invoices),
        Parameter(accounts.Select(account => account.Id).ToArray()));

    protected override Task AnalyzeAsync() => ExecuteAsync("vacuum analyze");

    protected override Task PutAsync(Invoice invoice) => ExecuteAsync(
        $"insert into {_invoices} values ($1, $2) on conflict (id) do update set data = excluded.data",
        Parameter(invoice.Id),
        Json(invoice));

    protected override async Task<Invoice?> GetAsync(int id) =>
        await SelectAsync("id = $1", id) is [var one] ? one : null;

    protected override Task<IReadOnlyList<Invoice>> FindAsync(string customer) =>
        SelectAsync("data ->> 'Customer' = $1", customer);

    protected override Task<IReadOnlyList<Invoice>> RangeAsync(int numberMax) => SelectAsync(
        $"(data ->> 'Number')::integer <= $1 order by (data ->> 'Number')::integer desc limit {RangeLength}",
        numberMax);

    /// <summary>The accounts are locked in the order of their IDs, so that transfers do not deadlock.</summary>
    protected override async Task TransferAsync(int payer, int payee)
    {
        await using var connection = await server.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        var balances = new Dictionary<int, int>();
        foreach (var id in new[] { Math.Min(payer, payee), Math.Max(payer, payee) })
        {
            await using var read =
                new NpgsqlCommand($"select balance from {_accounts} where id = $1 for update", connection);
            read.Parameters.Add(Parameter(id));
            balances[id] = (int)(await read.ExecuteScalarAsync())! + (id == payer ? -1 : 1);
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
        List<Invoice> found = [];
        while (await rows.ReadAsync())
        {
            found.Add(JsonSerializer.Deserialize<Invoice>(rows.GetFieldValue<byte[]>(0))!);
        }

        return found;
    }
}
