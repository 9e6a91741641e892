package io.openwit.columnar;

import io.openwit.model.Signal;

/// The columns of spans, in the order of the schema `traces.v1`.
public final class SpanColumns extends OpenBatchColumns {
    public final FixedWidthColumn traceId = addRequired(
            "trace_id", new FixedWidthColumn(16),
            "The id of the trace, 16 bytes.");
    public final FixedWidthColumn spanId = addRequired(
            "span_id", new FixedWidthColumn(8),
            "The id of the span, 8 bytes.");
    public final FixedWidthColumn parentSpanId = add(
            "parent_span_id", new FixedWidthColumn(8),
            "The id of the parent span; null for a root span, and if the id was invalid.");
    public final Utf8Column traceState = add(
            "trace_state", utf8(),
            "The W3C trace state.");
    public final IntColumn flags = add(
            "flags", new IntColumn(false),
            "The flags of the span; the low 8 bits are the W3C trace flags.");
    private final DictColumn serviceName = add(
            "service_name", dict(),
            "The attribute `service.name` of the resource.");
    public final DictColumn name = add(
            "name", dict(),
            "The name of the span.");
    public final IntColumn kind = add(
            "kind", new IntColumn(true),
            "0 not given, 1 internal, 2 server, 3 client, 4 producer, 5 consumer.");
    public final LongColumn startTime = add(
            "start_time", LongColumn.times(),
            "When the span began; the time of arrival if the span has neither a start nor an end.");
    public final LongColumn endTime = add(
            "end_time", LongColumn.times(),
            "When the span ended.");
    public final IntColumn statusCode = add(
            "status_code", new IntColumn(true),
            "0 unset, 1 ok, 2 error. Without a status, the view shows 0; Parquet and Flight have null.");
    public final Utf8Column statusMessage = add(
            "status_message", utf8(),
            "The message of the status.");
    public final IntColumn droppedAttributes = add(
            "dropped_attributes", new IntColumn(false),
            "How many attributes the sender has dropped, plus those that a limit of the node has cut.");
    public final IntColumn droppedEvents = add(
            "dropped_events", new IntColumn(false),
            "How many events were dropped.");
    public final IntColumn droppedLinks = add(
            "dropped_links", new IntColumn(false),
            "How many links were dropped.");
    public final Events events = new Events();
    public final Links links = new Links();
    public final MapColumn attributes = add(
            "attributes", map(),
            "The attributes of the span, with their values as text.");
    public final DictColumn attributesTypes = add(
            "attributes_types", dict(),
            "The type letter of each entry of `attributes`, in the order of its entries.");
    private final ResourceScopeColumns envelope = new ResourceScopeColumns(this, serviceName);

    SpanColumns() {
        super(Signal.TRACES);
    }

    @Override
    public ResourceScopeColumns envelope() {
        return envelope;
    }

    /// `list<struct>`. For each event, append to the members and then to [#structs]. For each row, append to [#list].
    public final class Events {
        public final StructColumn structs = new StructColumn();
        public final LongColumn time = structs.member("time", LongColumn.times());
        public final DictColumn name = structs.member("name", dict());
        public final MapColumn attributes = structs.member("attributes", map());
        public final DictColumn types = structs.member("types", dict());
        public final IntColumn dropped = structs.member("dropped", new IntColumn(false));
        public final ListColumn<StructColumn> list = add(
                "events", new ListColumn<>(structs),
                "The events of the span. `types` has the type letters of their attributes, and `dropped` counts"
                        + " dropped attributes.");

        private Events() {}
    }

    /// `list<struct>`, filled like [Events].
    public final class Links {
        public final StructColumn structs = new StructColumn();
        public final FixedWidthColumn traceId = structs.member("trace_id", new FixedWidthColumn(16));
        public final FixedWidthColumn spanId = structs.member("span_id", new FixedWidthColumn(8));
        public final Utf8Column traceState = structs.member("trace_state", utf8());
        public final IntColumn flags = structs.member("flags", new IntColumn(false));
        public final MapColumn attributes = structs.member("attributes", map());
        public final DictColumn types = structs.member("types", dict());
        public final IntColumn dropped = structs.member("dropped", new IntColumn(false));
        public final ListColumn<StructColumn> list = add(
                "links", new ListColumn<>(structs),
                "The links to other spans, with `types` and `dropped` as in `events`.");

        private Links() {}
    }
}
