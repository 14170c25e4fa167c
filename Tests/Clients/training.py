"""The script that `training` runs. Arguments: the upstream's commit, and a name for what it pushes."""

import sys

import pandas
from datasets import load_dataset
from huggingface_hub import HfApi, metadata_update
from transformers import AutoModelForSequenceClassification, AutoTokenizer, Trainer, TrainingArguments, pipeline

commit, name = sys.argv[1], f"ann/{sys.argv[2]}"
tokenizer = AutoTokenizer.from_pretrained("org/base", revision=commit)
model = AutoModelForSequenceClassification.from_pretrained("org/base", revision=commit)
rows = load_dataset("org/reviews", split="train")
arguments = TrainingArguments("out", max_steps=1, report_to=[], disable_tqdm=True, save_strategy="no", use_cpu=True)
Trainer(model, arguments, train_dataset=rows.map(lambda row: tokenizer(row["text"])), processing_class=tokenizer).train()

model.push_to_hub(name)
tokenizer.push_to_hub(name)
metadata_update(name, {"pipeline_tag": "text-classification", "library_name": "transformers"}, overwrite=True)
rows.push_to_hub(name)
HfApi().create_tag(name, tag="v1", repo_type="dataset")
rows.select([0]).push_to_hub(name)

for pushed in {"ann/first", name}:
    assert pipeline(model=pushed)("good")[0]["label"].startswith("LABEL_")
    assert len(load_dataset(pushed, split="train")) == 1
    assert load_dataset(pushed, revision="v1", split="train")["text"] == rows["text"]
    assert next(iter(load_dataset(pushed, split="train", streaming=True)))["text"] == "good"
    assert len(pandas.read_parquet(f"hf://datasets/{pushed}@v1/data/train-00000-of-00001.parquet")) == 5
