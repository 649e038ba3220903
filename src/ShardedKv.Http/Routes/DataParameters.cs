namespace ShardedKv.Http.Routes;

/// <summary>The query parameters that <see cref="JournalRoutes"/> and <see cref="RepairRoutes"/> share. <c>skv</c>
/// makes its arguments and options from them.</summary>
internal static class DataParameters
{
    /// <summary>Fits every name, ID, field and cursor.</summary>
    public const int TextBytesMax = 4_096;

    public static readonly Parameter Journal = new(
        Place.Query, QueryNames.Journal, ValueForms.Text with { Default = JournalRoutes.UsualJournal },
        "The journal's name, as in the setting `akka.persistence.sharded-kv.name`.");

    public static readonly Parameter PersistenceId = Required(QueryNames.Id, "The persistence ID.", "cart-17");

    public static readonly Parameter Collection =
        Required(QueryNames.Collection, "The collection's name, with the prefix of its view.", "invoices");

    public static readonly Parameter ValueId = Required(QueryNames.Id, "The value's ID.", "a17");

    public static readonly Parameter Projection = Required(QueryNames.Name, "The projection's name.", "sales");

    public static readonly Parameter Queue = Required(QueryNames.Queue, "The queue's name.", "orders");

    public static readonly Parameter Reminder = Required(QueryNames.Name, "The reminder's name.", "expire-42");

    public static Parameter Required(string name, string description, string example) =>
        new(Place.Query, name, ValueForms.Text with { LengthMin = 1 }, description)
        {
            IsRequired = true,
            Example = example,
        };

    public static Parameter Text(string name, string description) =>
        new(Place.Query, name, ValueForms.Text, description);

    public static Parameter Number(string name, string description) =>
        new(Place.Query, name, ValueForms.Int64 with { Minimum = 1 }, description);

    public static Parameter Choice(string name, string description, params string[] words) =>
        new(Place.Query, name, ValueForms.Text with { Words = [.. words] }, description);

    public static Parameter Flag(string name, string description) => Choice(name, description, "true", "false");
}
