using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("Data", "One page of the store's journals with their projections, its collections and its queues.")]
internal sealed class DataDocument
{
    [Field("The items, by kind and name.")]
    [JsonRequired]
    public DataItemDocument[] Items { get; set; } = [];

    [Field("Pass this as `after` to get the next page. Absent on the last page.")]
    public string? Next { get; set; }
}

[Document("DataItem", "A journal, a collection or a queue of reminders.")]
internal sealed class DataItemDocument
{
    public static readonly string[] Kinds = ["journal", "collection", "queue"];

    [Field("What it is.", Words = ["journal", "collection", "queue"])]
    [JsonRequired]
    public string Kind { get; set; } = "";

    [Field("Its name.")]
    [JsonRequired]
    public string Name { get; set; } = "";

    [Field("The number of its persistence IDs, values or waiting reminders. Absent until it has been measured.")]
    public long? Count { get; set; }

    [Field("An estimate of its bytes in one replica, before compression. Absent until it has been measured.")]
    public long? Bytes { get; set; }

    [Field("When `count` and `bytes` were measured.")]
    public DateTimeOffset? MeasuredAt { get; set; }

    [Field("True while the node measures them anew.")]
    public bool? Measuring { get; set; }

    [Field("Of a journal, the number of events that have got an offset. That includes those which were deleted since.")]
    public long? Events { get; set; }

    [Field("Of a journal, its first 100 projections.")]
    public ProjectionDocument[]? Projections { get; set; }

    [Field("Of a queue, the number of its failed reminders, as of `measuredAt`.")]
    public long? Failed { get; set; }

    [Field("Of a collection, where it keeps its index entries.", Words = ["global", "migrating", "local", "dropping"])]
    public string? Layout { get; set; }

    [Field("Of a collection, its indexes.")]
    public IndexDocument[]? Indexes { get; set; }

    [Field("What is wrong with it as a whole.")]
    public string? Problem { get; set; }
}

[Document("Index", "An index of a collection.")]
internal sealed class IndexDocument
{
    [Field("The index's name.")]
    [JsonRequired]
    public string Name { get; set; } = "";

    [Field("The type of its field, after `unique` and `several` where they apply.")]
    [JsonRequired]
    public string Kind { get; set; } = "";

    [Field("False while it is being built.")]
    [JsonRequired]
    public bool Complete { get; set; }

    [Field("The number of values that it has yet to get. Absent if there are none.")]
    public long? Missing { get; set; }

    [Field("What is wrong with it.")]
    public string? Problem { get; set; }
}

[Document("Values", "One page of a collection's values.")]
internal sealed class ValuesDocument
{
    [Field("The values. A page before the last can be empty.")]
    [JsonRequired]
    public ValueDocument[] Values { get; set; } = [];

    [Field("The IDs of the values that the application has yet to add to the index. They may match too.")]
    public string[]? Unindexed { get; set; }

    [Field("The number of all matching values, if it was asked for. It leaves out those in `unindexed`.")]
    public long? Total { get; set; }

    [Field("Pass this as `after` to get the next page. Absent on the last page.")]
    public string? Next { get; set; }
}

[Document("Value", "A value of a collection.")]
internal sealed class ValueDocument : PayloadDocument
{
    [Field("The value's ID.")]
    [JsonRequired]
    public string Id { get; set; } = "";

    [Field("The revision of its last change.")]
    [JsonRequired]
    public long Revision { get; set; }

    [Field("Its fields, by the name of each index that has computed them.")]
    [JsonRequired]
    public Dictionary<string, string[]> Indexed { get; set; } = [];

    [Field("Why the application cannot index it. Usually absent.")]
    public string? Problem { get; set; }
}

[Document("Repair", "The outcome of a repair, or a line about its progress.")]
internal sealed class RepairDocument
{
    [Field("What the repair has done. Only a repair that has succeeded has it.")]
    public string? Message { get; set; }

    [Field("The number of the events, values or reminders that it has changed, where it counts them.")]
    public long? Count { get; set; }

    [Field("In a line about the progress, what the repair is doing.")]
    public string? Step { get; set; }

    [Field("How many rows that step has done.")]
    public long? Done { get; set; }

    [Field("About how many it has in all. Absent if that is not known.")]
    public long? Total { get; set; }

    [Field("In the last line, why the repair has failed.")]
    public ErrorDocument? Problem { get; set; }
}
